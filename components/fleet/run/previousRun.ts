/** Reads what a run needs from the outputs of the last finished one. */

import { type Machine } from "../../host/machine";
import { isOlder } from "../../shared/version";
import { type Outputs } from "../common/record";
import { type Debt } from "../conditions/outcome";
import { type CertificatesState } from "../state/certificates";
import { type GuestsOutput } from "../state/guests";
import { type IdentityState } from "../state/identity";
import { lastDevices } from "../state/lastDevices";
import { type LeaderState } from "../state/leader";
import { type NetworkState } from "../state/network";
import { type KnownNumbers } from "../state/nodes/numbers";
import { type PlainOutputs } from "../state/outputs";
import { readState } from "../state/read";
import { type StandbyState } from "../state/standby";
import { type TailnetState } from "../state/tailnet";
import { type TunnelState } from "../state/tunnels";
import { type VerdictsState } from "../state/verdicts";
import { wasDeployed } from "./dropped";
import { type DeviceOutput, type HostOutput, type VoterOutputs } from "./outputs";

/**
 * In format 1 the state has a component for each host. In format 2 it has one for all of them, which makes runs faster.
 * A stack keeps its format, because a preview would list the other components as deleted.
 */
export type StateFormat = 1 | 2;

/** All stacks of a fleet take this state from the stack with the voters. */
export interface FleetState extends KnownNumbers {
  /** This is undefined until the stack has had a leader. */
  readonly leader?: LeaderState;
  /** This is undefined until a run has chosen a standby. */
  readonly standby?: StandbyState;
  /** The voters that were applied last; undefined before the first run. */
  readonly voters?: readonly string[];
  /** This is undefined if the last run gave no certificates. */
  readonly identity?: IdentityState;
  /** This is undefined until a version from 0.15.0 on has given certificates. */
  readonly certificates?: CertificatesState;
}

export interface PreviousRun extends FleetState {
  /** Every host of this stack; older versions wrote fewer fields. */
  readonly hosts: Readonly<Record<string, HostOutput>>;
  /** This is undefined before the first run. */
  readonly voterOutputs?: VoterOutputs;
  readonly debt: Readonly<Record<string, Debt>>;
  /** Digest of the release that was last seen healthy, by host. */
  readonly releases: Readonly<Record<string, string>>;
  /** What was last found on each host. */
  readonly machines: Readonly<Record<string, Machine>>;
  readonly devices: Readonly<Record<string, DeviceOutput | null>>;
  readonly tailnet: TailnetState;
  /** Our objects at Cloudflare; null without tunnels. */
  readonly tunnels: TunnelState | null;
  readonly stateFormat: StateFormat;
  /** This is undefined until a version from 0.9.0 on has made a run. */
  readonly network?: NetworkState;
  /** This is undefined until a version from 0.10.0 on has made a run. */
  readonly verdicts?: VerdictsState;
  /** This is undefined if the stack has never admitted guests. */
  readonly guests?: GuestsOutput;
  /** `ssh_host` by host; undefined in the outputs of an older version. */
  readonly sshHosts?: Readonly<Record<string, string>>;
  /** This is true if the commands' stored inputs may have secrets, because a version before 0.14.0 has written them. */
  readonly mayHoldSecrets?: boolean;
  /** This is true if the one-time note about missing `p2p:copies` rules was shown already, or is not needed. */
  readonly knowsCopies?: boolean;
  /** Hosts whose daemons had no access to providers; undefined if the run withheld nothing. */
  readonly withoutProviders?: readonly string[];
}

/**
 * Picks what this run needs from the last outputs, which are empty on the first run. Nothing else is carried over,
 * because the outputs would otherwise grow with each run.
 */
export function previousRun(outputs: Outputs): PreviousRun {
  const stored = readState(outputs);
  const { hosts = {}, debt = {}, tunnels = null } = stored;
  const states = Object.entries(hosts);
  const mayHoldSecrets = states.length > 0 && isOlder(stored.writtenBy?.version ?? "0", "0.14.0");
  return {
    ...fleetState(stored),
    ...lastDevices(stored),
    voterOutputs: lastVoterOutputs(stored),
    guests: stored.guests,
    debt: mayHoldSecrets ? withoutQuotes(debt) : debt,
    releases: Object.fromEntries(
      states.flatMap(([host, { release }]) => (release ? [[host, release]] : [])),
    ),
    tunnels,
    network: stored.network,
    verdicts: stored.verdicts,
    sshHosts: stored.sshHosts,
    mayHoldSecrets,
    knowsCopies: stored.copies !== undefined,
    withoutProviders: stored.withoutProviders,
    // Format 1 has no such output.
    stateFormat: stored.stateFormat === 2 || states.length === 0 ? 2 : 1,
  };
}

/** Returns whether the last run has left hosts with certificates. */
export function hasCertificates({ identity, hosts }: PreviousRun): boolean {
  return identity !== undefined && Object.values(hosts).some(wasDeployed);
}

/** Keeps the first clause of each reason, because the rest may quote a program's output. */
function withoutQuotes(debts: PreviousRun["debt"]): PreviousRun["debt"] {
  const clause = (why: string): string => /^(deferred: )?[^:;]*/.exec(why)?.[0] ?? "";
  return Object.fromEntries(
    Object.entries(debts).map(([host, debt]) => [host, { ...debt, why: clause(debt.why) }]),
  );
}

function lastVoterOutputs(stored: Partial<PlainOutputs>): VoterOutputs | undefined {
  const { voters, quorum, peers, seeds, nodeConf, p2pDiscovery } = stored;
  if (!voters || !quorum || !peers || !seeds || !nodeConf || !p2pDiscovery) return undefined;
  return { voters, quorum, peers, seeds, nodeConf, entry: p2pDiscovery.entry };
}

/** Reads the node numbers, the leader, its standby, the voters and the identities from the outputs of a stack's last run. */
export const knownNumbers = (outputs: Outputs): FleetState => fleetState(readState(outputs));

function fleetState(stored: Partial<PlainOutputs>): FleetState {
  const { voters, identity, certificates, leader, standby, leftNumbers = [] } = stored;
  const nodes = Object.entries(stored.p2pDiscovery?.nodes ?? {});
  const numbers = Object.fromEntries(nodes.map(([host, { number }]) => [host, number]));
  return { numbers, voters, identity, certificates, leftNumbers, leader, standby };
}
