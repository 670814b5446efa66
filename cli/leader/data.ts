/** What `fleet leader NAME` says about the leader's data. */

import {
  DATA,
  type LeaderMove,
  leftBehind,
  obstaclesOf,
  withoutTransfers,
} from "../../components/features/copies/leftBehind";
import {
  describeCoverage,
  findCopy,
  keepsCopy,
} from "../../components/features/copies/standbyCopy";
import { factsOf } from "../../components/fleet/conditions/commandDecision";
import { type FleetSettings } from "../../components/fleet/settings/fleetSettings";
import { carriesTransfers } from "../../components/fleet/settings/transfersMode";
import { type Facts } from "../../components/host/facts";
import { type StandbyCopy } from "../../components/host/facts/transfers";
import { type FleetPlan } from "../../hosts/plan/types";

/** The edit must not wait long for a host that is down. */
const PROBE_SECONDS = 10;

export interface MoveData {
  /** The standby; null if there is none, or a chosen one has not answered. */
  readonly standby: string | null;
  /** Null unless the new leader is the standby, and has answered. */
  readonly copy: StandbyCopy | null;
  readonly text: string;
}

type Standby = LeaderMove["standby"];

export async function dataOfMove(
  from: string,
  to: string,
  settings: FleetSettings,
  plan: FleetPlan,
): Promise<MoveData> {
  if (!carriesTransfers(settings))
    return { standby: null, copy: null, text: withoutTransfers(from) };
  const { standby, facts } = await findStandby(settings, plan, [from, to]);
  const copy = (standby?.host === to && findCopy(to, facts)) || null;
  const move = { from, to, standby };
  const warnings =
    leftBehind(move, facts) ??
    obstaclesOf(move, facts).map((obstacle) => `the move may be held: ${obstacle}`);
  const text = [
    describeMove(from, to, standby, copy),
    // If no host answers, the fault may be this machine's.
    facts.values().some(Boolean) ? warnings : [],
  ];
  return { standby: standby?.host ?? null, copy, text: text.flat().join("\n") };
}

/**
 * Asks the voters which of them is the standby, because only the stack's state has a chosen one.
 * @param others are probed too
 */
export async function findStandby(
  { standby: settings }: Pick<FleetSettings, "standby">,
  plan: FleetPlan,
  others: readonly string[] = [],
): Promise<{ standby: Standby; facts: Map<string, Facts | undefined> }> {
  if (!settings) return { standby: null, facts: new Map() };
  const voters = [settings.host ?? [], plan.voters.effective].flat();
  const facts = await probe([...others, ...voters], plan);
  const host = voters.find((name) => keepsCopy(findCopy(name, facts))) ?? settings.host;
  return { standby: host === null ? null : { ...settings, host }, facts };
}

/** Probes these hosts. The voters speak for one that is self-managed. */
async function probe(
  names: readonly string[],
  plan: FleetPlan,
): Promise<Map<string, Facts | undefined>> {
  const deployed = [...plan.hosts.values()].filter((host) => host.action === "deploy");
  const hosts = deployed.filter(({ name, selfManaged }) => !selfManaged && names.includes(name));
  if (hosts.length === 0) return new Map();
  const { probeHosts } = await import("../shared/remote/probeHosts");
  const { requestOf } = await import("../shared/remote/statusRequest");
  const { probes } = await probeHosts(hosts, requestOf, { longest: PROBE_SECONDS * 1000 });
  return new Map([...probes].map(([name, one]) => [name, factsOf(one)]));
}

export function describeMove(
  from: string,
  to: string,
  standby: Standby,
  copy: StandbyCopy | null,
): string {
  if (standby === null)
    return `the run fetches ${DATA} from ${from}. If ${from} is down, they stay behind`;
  if (standby.host !== to)
    return `${to} keeps no copy: the run fetches the data from ${from}. If ${from} is down, ${DATA} stay behind, and only the standby ${standby.host} has them`;
  const state = copy
    ? `${to} is the standby, and ${describeCoverage(copy)}`
    : `${to} is the standby, but could not be asked for the age of its copy`;
  return `${state}. If ${from} answers, the run takes a last copy`;
}
