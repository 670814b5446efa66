/** Builds every host's goal, which is its desired state, from the plan and from what the features add. */

import { type DeployHostPlan, type FleetPlan, type HostPlan } from "../../../hosts/plan/types";
import { factsRequest } from "../../host/compare";
import { sha256 } from "../../host/digest";
import { type Facts } from "../../host/facts";
import { type JoinSpec } from "../../host/join";
import { MAC, type Machine, machineOf } from "../../host/machine";
import { type ProbeResult, type ProbeTarget } from "../../host/probe/types";
import { type ProxyRequest } from "../../host/proxy/proxy";
import { renderAbsent, renderActivate, renderPrepare, renderSecrets } from "../../host/render";
import {
  type ActivateSpec,
  type FirewallSpec,
  type HostPart,
  type ManagedFile,
  type PrepareSpec,
  type SecretsSpec,
} from "../../host/spec";
import { renderVoterFile } from "../../host/voterFile";
import { factsOf } from "../conditions/commandDecision";
import { type Reason } from "../conditions/outcome";
import { type FleetConfig } from "./fleetConfig";
import { uninstallAddress } from "./uninstalled";

/** A host with its wanted state, before it is probed. */
export interface HostGoal {
  readonly name: string;
  readonly target: ProbeTarget;
  readonly isVoter: boolean;
  readonly prepare: PrepareSpec;
  readonly activate: ActivateSpec;
  readonly secrets: SecretsSpec | undefined;
  /** This is undefined if the fleet has no tailnet, or the host is leaving. */
  readonly join?: JoinSpec;
  /** These texts, by digest, have to be copied to the host together with the agent. */
  readonly contents: ReadonlyMap<string, string>;
  /** Says what the host does not get in this run, and why. @default nothing */
  readonly waits?: Reason;
}

export interface GoalOptions {
  readonly config: FleetConfig;
  /** The text of the daemon's copy of the inventory, or null if it gets no copy. */
  readonly inventory: string | null;
  /** The leader's copy, which may have service tokens. @default the same as the others' */
  readonly leaderInventory?: string | null;
  /** The tokens in the addresses of encrypted settings. @default none */
  readonly addressTokens?: readonly string[];
  /** Returns the values of that copy which a node's daemon reads only once. @default they are not tracked */
  readonly readAtStart?: (node: string) => ManagedFile["readAtStart"];
  readonly token: { readonly text: string; readonly digest: string } | null;
  /** Returns the digest of the token that a host's daemon requires, or null if it requires none. @default none */
  readonly requiredToken?: (node: string) => string | null;
  /** Holds the long texts that the features' files refer to by digest. */
  readonly staged?: ReadonlyMap<string, string>;
  /** Returns what the features add to a host. @default nothing */
  readonly parts?: (host: DeployHostPlan, machine: Machine | undefined) => readonly HostPart[];
  /** What the last run found on each host. It is assumed until the host is probed. @default the plan's guess */
  readonly machines?: Readonly<Record<string, Machine>>;
  /** Returns a host's plan, corrected by what was found there. @default the plan as it is */
  readonly correctPlan?: (host: DeployHostPlan, machine: Machine | undefined) => DeployHostPlan;
  /** Returns the wanted state of the host's device in the tailnet. @default no tailnet */
  readonly join?: (host: DeployHostPlan) => JoinSpec;
  /** Returns why a host does not get one of the features in this run, such as its tunnel. */
  readonly waits?: (node: string) => Reason | undefined;
  /** Returns the proxy through which a host reaches the internet. @default each host's own */
  readonly proxy?: (host: DeployHostPlan) => ProxyRequest | undefined;
  /** Returns who may reach a host's daemon. @default no rules of ours */
  readonly firewall?: (host: DeployHostPlan) => FirewallSpec | null;
  /** The nodes whose disks the other hosts are asked about. @default none */
  readonly disksOf?: readonly string[];
}

/** Returns the goals of all hosts that are deployed or leaving. Other hosts, and self-managed ones, get none. */
export function makeGoals(plan: FleetPlan, options: GoalOptions): HostGoal[] {
  return [...plan.hosts.values()].flatMap((host) => {
    if (host.action === "deploy" && host.selfManaged) return [];
    if (host.action === "deploy" && options.config.state === "present")
      return [presentGoal(host, options)];
    return host.connection && (host.action === "deploy" || uninstallAddress(host))
      ? [absentGoal(host, host.connection, options.config)]
      : [];
  });
}

/**
 * Returns a new goal if the facts contradict the plan's guess, as in a container that runs its own supervisord. Returns
 * undefined if the guess was right.
 */
export function correctedGoal(
  goal: HostGoal,
  host: HostPlan | undefined,
  facts: Facts | undefined,
  options: GoalOptions,
): HostGoal | undefined {
  if (!facts || host?.action !== "deploy" || goal.activate.state !== "present") return undefined;
  const corrected = presentGoal(host, options, facts);
  const specOf = ({ prepare, activate, secrets }: HostGoal) =>
    JSON.stringify([prepare, activate, secrets]);
  return specOf(corrected) === specOf(goal) ? undefined : corrected;
}

/**
 * Returns the goal of a host that is to run the daemon.
 * @param facts defaults to what the last run found, for use before the probe
 */
export function presentGoal(
  planned: DeployHostPlan,
  options: GoalOptions,
  facts: (Machine & Partial<Pick<Facts, "secrets" | "release">>) | undefined = options.machines?.[
    planned.name
  ],
): HostGoal {
  const { config, machines } = options;
  const machine = planned.byInstaller ? MAC : facts && machineOf(facts, machines?.[planned.name]);
  const host = options.correctPlan?.(planned, machine) ?? planned;
  const join = planned.byInstaller ? undefined : options.join?.(host);
  const render = renderOptionsOf(host, machine, options);
  const rendered = renderSecrets(host, options.token, render.parts);
  const secrets = rendered.files.length === 0 ? undefined : rendered;
  // Without a secrets phase, `prepare` has to remove secret files of an earlier run.
  const dropsSecrets = !secrets && Object.keys(facts?.secrets ?? {}).length > 0;
  const prepare = {
    ...renderPrepare(host, render),
    ...(config.fleetId !== undefined && { fleetId: config.fleetId }),
    ...(config.scope.stack !== undefined && { stack: config.scope.stack }),
    ...(dropsSecrets ? { dropsSecrets: true } : {}),
    ...(options.addressTokens?.length ? { addressTokens: options.addressTokens } : {}),
  };
  const activate = renderActivate(host, render);
  const request = {
    ...factsRequest(prepare, activate, secrets ?? null),
    ...hostQuestions(host, planned, options),
  };
  const waits = options.waits?.(host.name);
  return {
    name: host.name,
    target: { name: host.name, connection: host.connection, request },
    isVoter: host.voter,
    contents: contentsOf(host, prepare.files, options),
    prepare,
    activate,
    secrets,
    ...(join ? { join } : {}),
    ...(waits === undefined ? {} : { waits }),
  };
}

const inventoryOf = (host: DeployHostPlan, options: GoalOptions): string | null =>
  (host.coordinator ? options.leaderInventory : undefined) ?? options.inventory;

function renderOptionsOf(host: DeployHostPlan, machine: Machine | undefined, options: GoalOptions) {
  const { config } = options;
  const parts = options.parts?.(host, machine) ?? [];
  const token = options.requiredToken?.(host.name) ?? null;
  return {
    init: machine?.init ?? null,
    inventory: inventoryOf(host, options),
    isInventoryPrivate: inventoryOf(host, options) !== options.inventory,
    readAtStart: options.readAtStart?.(host.name),
    parts,
    firewall: options.firewall?.(host) ?? null,
    peerAddress: (node: string) => host.peerAddresses[host.peers.indexOf(node)] ?? null,
    clusterToken: token === null ? null : { digest: token, required: true },
    index: config.packageIndex,
    requirements: config.requirements,
    aptMirror: config.aptMirror,
    source: config.source,
    daemonPaths: config.daemonPaths,
    takeover: config.takeover,
    deadlineSeconds: config.healthSeconds,
    stopSeconds: config.stopSeconds,
  };
}

/** Returns what the probe asks beside the specs: about the tailnet, the GPUs, the proxy and other nodes' disks. */
function hostQuestions(host: DeployHostPlan, planned: DeployHostPlan, options: GoalOptions) {
  return {
    tailnet: options.join !== undefined || host.addresses.tailscale !== null,
    ...(planned.addresses.tailscale !== null && { tailnetAddress: planned.addresses.tailscale }),
    ...(host.gpus ? { gpus: host.gpus } : {}),
    proxy: options.proxy?.(host),
    disksOf: options.disksOf,
  };
}

/** Returns the texts of the host's staged files, by digest. */
function contentsOf(
  host: DeployHostPlan,
  files: readonly ManagedFile[],
  options: GoalOptions,
): Map<string, string> {
  const texts = new Map(options.staged ?? []);
  for (const text of [inventoryOf(host, options), renderVoterFile(host)])
    if (text !== null) texts.set(sha256(text), text);
  return new Map(files.flatMap((file) => stagedContent(file, texts)));
}

function stagedContent(file: ManagedFile, texts: ReadonlyMap<string, string>): [string, string][] {
  const text = "staged" in file ? texts.get(file.digest) : undefined;
  return text === undefined ? [] : [[file.digest, text]];
}

/** After an uninstall, cron may take this long to start the team's old daemon again. */
const CRON_SECONDS = 60;
/** The wait for the old daemon is capped, so that the uninstall stays within a command's time limit. */
const MAX_WAIT_SECONDS = 600;

function absentGoal(
  host: HostPlan,
  connection: ProbeTarget["connection"],
  { healthSeconds }: FleetConfig,
): HostGoal {
  const spec = {
    ...renderAbsent(host.name),
    ...(host.action === "deploy" && { keepsOwnLogin: true }),
  };
  // An uninstall waits for the team's old daemon to come back, unless the host is retired.
  const activate =
    host.action === "deploy"
      ? {
          ...spec,
          oldDaemon: {
            port: host.port,
            deadlineSeconds: Math.min(healthSeconds + CRON_SECONDS, MAX_WAIT_SECONDS),
          },
        }
      : spec;
  const request = { ...factsRequest(spec, spec, null), tailnet: true };
  const target = { name: host.name, connection, request };
  const isVoter = host.action === "deploy" && host.voter;
  const contents = new Map<string, string>();
  return {
    name: host.name,
    target,
    isVoter,
    contents,
    prepare: spec,
    activate,
    secrets: undefined,
  };
}

/** Makes the goals again with other options, such as other required tokens. */
export function rebuildGoals(
  goals: readonly HostGoal[],
  plan: FleetPlan,
  probes: ReadonlyMap<string, ProbeResult>,
  options: GoalOptions,
): HostGoal[] {
  return goals.map((goal) => {
    const host = plan.hosts.get(goal.name);
    if (host?.action !== "deploy" || goal.activate.state !== "present") return goal;
    return presentGoal(host, options, factsOf(probes.get(goal.name)));
  });
}
