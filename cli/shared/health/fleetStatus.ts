/** Judges each host and the fleet by what the probes have found. */

import { describeLoss } from "../../../components/features/copies/loss";
import { findCopy } from "../../../components/features/copies/standbyCopy";
import { describeDrain } from "../../../components/features/drain/text";
import { describeFailover } from "../../../components/features/failover/text";
import { identityStatus, type IdentityStatus } from "../../../components/features/identity/status";
import { type FleetCost, type Price } from "../../../components/features/monitoring/cost/cost";
import { pathsOf, type PathsStatus } from "../../../components/features/paths/health";
import { type UnmanagedNode } from "../../../components/features/rentals/unmanaged";
import { sightingOf, statusOf } from "../../../components/features/selfManaged/sighting";
import { type OpenNames } from "../../../components/features/tunnels/openNames";
import { failedChecks } from "../../../components/fleet/checks/judge";
import { findLostContact, type LostContact } from "../../../components/fleet/checks/leaderContact";
import { type FailedCheck, groupChecks } from "../../../components/fleet/checks/text";
import { findNoContact, type NoContact } from "../../../components/fleet/conditions/noContact";
import { runningCommit } from "../../../components/fleet/deploys/hostRecord";
import {
  describeStragglers,
  idleCoordinators,
  stragglers,
} from "../../../components/fleet/leader/followers";
import { formerLeaderWarning } from "../../../components/fleet/leader/leadershipText";
import { formerLeadersOn } from "../../../components/fleet/leader/part";
import { sharedCheckouts, sharedCheckoutText } from "../../../components/fleet/membership/machines";
import { type Bound, boundOf } from "../../../components/fleet/report/exposure";
import { ISOLATED, isolatedNodes } from "../../../components/fleet/report/isolation";
import { type NodeStatus, stateOf, withRemarks } from "../../../components/fleet/report/state";
import { STATES } from "../../../components/fleet/report/states";
import {
  awaitsLead,
  judgeLeadership,
  type Leadership,
} from "../../../components/fleet/voters/leadership";
import { isAlive, isSeenAlive } from "../../../components/fleet/voters/quorum";
import { judgeWork, leaderLimits } from "../../../components/fleet/work/judge";
import { type Problem, type WorkStatus } from "../../../components/fleet/work/types";
import { type Facts } from "../../../components/host/facts";
import { type DrainFact } from "../../../components/host/facts/drain";
import { type GpuStatus, gpuStatus } from "../../../components/host/facts/gpu";
import { describeStorage, findStorageProblem } from "../../../components/host/facts/storage";
import { diskWarnings, NO_DATA_GUARD } from "../../../components/host/notes/disk";
import {
  cpuQuotaWarnings,
  torchWarnings,
  uncheckedTorch,
} from "../../../components/host/notes/jobs";
import { textsOf } from "../../../components/host/notes/note";
import { describeOpenPorts } from "../../../components/host/notes/openPorts";
import { lacksStartFiles, startWarnings } from "../../../components/host/notes/start";
import { volumeWarnings } from "../../../components/host/notes/volume";
import { type ProbeResult } from "../../../components/host/probe/types";
import { whyTooNew, type WrittenBy } from "../../../components/shared/version";
import { type Inventory } from "../../../hosts/inventory";
import { selfManagedVoters } from "../../../hosts/plan/selfManaged";
import { type DeployHostPlan, type Failover, type FleetPlan } from "../../../hosts/plan/types";
import { withdrawnProblems } from "./code";
import { type RepairStatus } from "./lastPass";
import { type HostObserved, hostObserved } from "./observed";
import { type RefusedHost } from "./refused";
import { type HostRelease, hostRelease, type Rollout } from "./rollout";
import {
  type FleetRound,
  type HostRound,
  hostRound,
  type JudgeOptions,
  judgeRound,
  standbyRound,
} from "./round";
import { sinceStart, type SinceStart } from "./sinceStart";
import { type StandbyStatus } from "./standbyLine";

export interface HostStatus extends NodeStatus, HostRound, HostRelease, HostObserved, SinceStart {
  readonly host: string;
  readonly provider: string;
  /** The code of the condition behind its state; left out if it is healthy. */
  readonly code?: string;
  /** The price in the inventory, or null if it is unknown. */
  readonly price?: Price | null;
  /** The last error in its daemon's log. Left out if it is healthy, or none is known. */
  readonly lastError?: string;
  /** Since when it has this state (ISO 8601); null if unknown. */
  readonly since: string | null;
  readonly voter: boolean;
  /** Where the daemon actually can be reached; null if unknown. */
  readonly listens: Bound | null;
  /** How it reaches the voters and relays; null without path forwarders. */
  readonly paths: PathsStatus | null;
  /** Left out unless it could be probed, and a version has recorded itself there. */
  readonly writtenBy?: WrittenBy;
  /** Left out unless `fleet drain` keeps work away from it. */
  readonly drain?: DrainFact;
  /** Left out unless its entry names an NVIDIA GPU, and it could be probed. */
  readonly gpu?: GpuStatus;
  /** Left out unless its daemon answers. */
  readonly work?: WorkStatus;
  /** Left out unless it could not be probed, and its peers still count its daemon as alive. */
  readonly inMesh?: true;
  /** Left out unless it has `p2p_managed: false`; its state is then what its peers see. */
  readonly selfManaged?: true;
}

export interface LeaderStatus extends Leadership {
  /** Warns of former leaders that would lead again, of nodes that still follow one, and of a failover. */
  readonly warnings: readonly string[];
  /** Hosts with `role: coordinator` that do not lead; left out if there are none. */
  readonly withoutJobs?: readonly string[];
  /** Set while a failover overrules the inventory. */
  readonly failover?: Failover;
}

export interface FleetStatus extends FleetRound {
  readonly hosts: readonly HostStatus[];
  /** The hosts that should run too, but whose entries have errors. Left out where there are none. */
  readonly refused?: readonly RefusedHost[];
  /** The number of hosts that should run in the whole fleet, of which these may be a part. @default those here */
  readonly fleetSize?: number;
  readonly voters: {
    readonly declared: number;
    readonly alive: number;
    readonly quorum: number;
    readonly margin: number;
    /** Is set if this machine reaches no host. The voters may then be alive although none is counted. */
    readonly noContact?: NoContact;
  };
  /** Left out where no host is deployed. */
  readonly leader?: LeaderStatus;
  /** Left out if no node has a certificate. */
  readonly identity?: IdentityStatus;
  readonly cost?: FleetCost;
  /** Paths, relays and monitors that carry no requests, as in the recap. Left out where there are none. */
  readonly failedChecks?: readonly FailedCheck[];
  /** Left out unless a node has no path to a leader that works. */
  readonly lostContact?: LostContact;
  /** Nodes that joined by themselves, each with an inventory entry. */
  readonly unmanaged?: readonly UnmanagedNode[];
  /** Left out unless a host is switching its release, or runs another commit than the stack's. */
  readonly rollout?: Rollout;
  /** Left out unless `p2p:repair` is on, and a host that keeps its notes has answered. */
  readonly repair?: RepairStatus;
  /** Left out where no host is deployed. */
  readonly standby?: StandbyStatus;
  /** Whether tunnels' names are open to everyone; null if no names have access control. */
  readonly tunnels: OpenNames | null;
}

export type HostsStatus = Omit<FleetStatus, "tunnels">;

export function withIdleCoordinators(
  status: HostsStatus,
  { plan, fleet }: Omit<Inventory, "findings">,
): HostsStatus {
  const { leader } = status;
  if (!plan || !fleet || !leader) return status;
  const withoutJobs = idleCoordinators(fleet, plan, leader);
  return withoutJobs.length === 0 ? status : { ...status, leader: { ...leader, withoutJobs } };
}

export function judgeFleet(
  deployed: readonly DeployHostPlan[],
  probes: ReadonlyMap<string, ProbeResult>,
  plan: Pick<FleetPlan, "voters" | "coordinator" | "hosts" | "failover">,
  options: JudgeOptions = {},
): HostsStatus {
  const { voters } = plan;
  const found = [...probes].map(([name, probe]): [string, Facts | undefined] => [
    name,
    ("facts" in probe ? probe.facts : null) ?? undefined,
  ]);
  for (const { name, selfManaged } of deployed) if (selfManaged) found.push([name, undefined]);
  const seen = new Map(found);
  const view: FleetView = {
    voters,
    seen,
    isolated: isolatedNodes(seen),
    shared: sharedCheckouts(seen),
    limits: leaderLimits(seen.values()),
  };
  const hosts = deployed.flatMap((host): HostStatus[] => {
    const probe = probes.get(host.name);
    if (host.selfManaged) return [selfManagedStatus(host, seen, probe)];
    return probe ? [probedStatus(host, probe, view)] : [];
  });
  const unprobed = selfManagedVoters(plan);
  const alive = voters.effective.filter((name) =>
    unprobed.includes(name) ? isSeenAlive(name, seen) : isAlive(name, seen.get(name)),
  ).length;
  const { declared, quorum } = voters;
  const noContact = findNoContact(probes.values());
  const identity = identityStatus(seen, voters.effective);
  const failed = groupChecks(failedChecks(seen));
  const leader = found.length === 0 ? undefined : leaderStatus(seen, plan);
  const lostContact = leader?.state === "none" ? undefined : findLostContact(plan, seen);
  const round = judgeRound(hosts, seen, leader, options);
  const problems = [
    ...lossOfMac(plan.coordinator, probes, round),
    ...(round.problems ?? []),
    ...withdrawnProblems(plan, probes),
  ];
  return {
    hosts: hosts.map((host) => withCause(host, probes.get(host.host))),
    voters: {
      declared: declared.length,
      alive,
      quorum,
      margin: alive - quorum,
      ...(noContact && { noContact }),
    },
    ...(leader ? { leader } : {}),
    ...(identity ? { identity } : {}),
    ...(failed.length > 0 ? { failedChecks: failed } : {}),
    ...(lostContact && { lostContact }),
    ...round,
    ...(problems.length > 0 && { problems }),
  };
}

function withCause(host: HostStatus, probe: ProbeResult | undefined): HostStatus {
  if (host.state === "HEALTHY") return host;
  const lastError = probe && "facts" in probe ? probe.facts?.lastError : null;
  return { ...host, code: STATES[host.state].code, ...(lastError && { lastError }) };
}

/** A leading Mac whose sudo needs a password tells of its own loss, even if no standby has reported that. */
function lossOfMac(
  leader: string | null,
  probes: ReadonlyMap<string, ProbeResult>,
  { problems = [] }: FleetRound,
): Problem[] {
  const probe = probes.get(leader ?? "");
  if (!leader || probe?.class !== "degraded") return [];
  const text = describeLoss(new Map([[leader, probe.facts ?? undefined]]), leader);
  const isKnown = problems.some(({ kind }) => kind === "data-lost");
  return text === undefined || isKnown ? [] : [{ kind: "data-lost", host: null, text }];
}

/** Holds what the probes of all hosts show together, on which the status of each host depends. */
interface FleetView {
  readonly voters: FleetPlan["voters"];
  readonly seen: ReadonlyMap<string, Facts | undefined>;
  readonly isolated: ReturnType<typeof isolatedNodes>;
  readonly shared: ReturnType<typeof sharedCheckouts>;
  readonly limits: ReturnType<typeof leaderLimits>;
}

function probedStatus(
  host: DeployHostPlan,
  probe: ProbeResult,
  { voters, seen, isolated, shared, limits }: FleetView,
): HostStatus {
  const { name, provider, voter, port } = host;
  const facts = "facts" in probe ? probe.facts : null;
  const listens = facts ? boundOf(facts, port) : null;
  const electorate = { self: name, voters: voters.effective, quorum: voters.quorum };
  const paths = pathsOf(facts ?? undefined, electorate);
  const work = judgeWork(facts, limits);
  const state = stateOf(name, probe, work, port);
  const fault = isolated.has(name) ? ALONE : facts && lacksStartFiles(facts) ? FRAGILE : null;
  const shown = fault && state.state === "HEALTHY" ? withRemarks(fault, facts) : state;
  const started = shown.state === "HEALTHY" ? facts?.service?.startedAt : undefined;
  const since = started ? new Date(started * 1000).toISOString() : null;
  const gpu = gpuStatus(facts?.gpu);
  const warnings = [
    ...(gpu?.problem ? [`GPU: ${gpu.problem}`] : []),
    ...warningsOf(host, facts, shared),
  ];
  const drain = facts?.drain;
  const own = shown === state ? "" : state.detail;
  const remarks = [shown.detail, own, drain ? describeDrain(drain) : "", ...warnings];
  const detail = remarks.filter((text) => text !== "").join("; ");
  const status = { host: name, provider, voter, since, listens, paths, state: shown.state };
  return {
    ...status,
    detail,
    ...(facts?.writtenBy ? { writtenBy: facts.writtenBy } : {}),
    ...(drain ? { drain } : {}),
    ...(gpu ? { gpu } : {}),
    ...(work ? { work } : {}),
    ...(facts ? { ...hostRelease(facts), ...hostRound(facts), ...sinceStart(facts) } : {}),
    // The move restarts it, which nothing else may do.
    ...(host.coordinator && awaitsLead(name, facts ?? undefined) && { staleKeys: undefined }),
    ...(facts && hostObserved(facts)),
    ...(!facts && isSeenAlive(name, seen) ? { inMesh: true as const } : {}),
  };
}

function warningsOf(
  host: DeployHostPlan,
  facts: Facts | null | undefined,
  shared: FleetView["shared"],
): string[] {
  const tooNew = whyTooNew("it", facts?.writtenBy);
  const first = [
    ...(tooNew === undefined ? [] : [tooNew]),
    ...shared.filter((names) => names.includes(host.name)).map(sharedCheckoutText),
  ];
  // With a hung mount, the probe's reason names it, and the facts for the other warnings are missing.
  if (!facts || findStorageProblem(facts, "hung")) return first;
  return [
    ...first,
    ...(facts.storage ?? []).map(describeStorage),
    ...(facts.lacksDataGuard ? [`${NO_DATA_GUARD}: run up`] : []),
    ...(host.forwarded ? [describeOpenPorts(facts) ?? []].flat() : []),
    ...startWarnings(facts),
    ...diskWarnings(facts),
    ...textsOf(torchWarnings(facts)),
    ...textsOf(volumeWarnings(facts)),
    ...uncheckedTorch(facts),
    ...cpuQuotaWarnings(facts),
  ];
}

function selfManagedStatus(
  { name, provider, voter }: DeployHostPlan,
  seen: ReadonlyMap<string, Facts | undefined>,
  probe: ProbeResult | undefined,
): HostStatus {
  // A Mac whose sudo needs a password still shows its commit, its disks and the observer's records.
  const facts = probe?.class === "degraded" ? probe.facts : null;
  const storage = facts?.storage ?? [];
  const commit = facts?.release.current ? runningCommit(facts) : null;
  const { state, detail } = statusOf(sightingOf(name, seen));
  const status = { host: name, provider, voter, since: null, listens: null, paths: null };
  return {
    ...status,
    state,
    detail: [detail, ...storage.map(describeStorage)].join("; "),
    ...(storage.length > 0 && { storage }),
    ...(commit !== null && { commit }),
    ...(facts && hostObserved(facts)),
    ...standbyRound(findCopy(name, seen)),
    selfManaged: true,
  };
}

function leaderStatus(
  facts: ReadonlyMap<string, Facts | undefined>,
  { coordinator: planned, hosts, failover }: Pick<FleetPlan, "coordinator" | "hosts" | "failover">,
): LeaderStatus {
  const former = planned === null ? [] : formerLeadersOn(facts.get(planned));
  const unchecked = former.filter((host) => hosts.has(host) && !facts.get(host));
  const warnings = unchecked.map((host) => formerLeaderWarning(host, false));
  if (failover) warnings.push(describeFailover(failover));
  const leadership = judgeLeadership({ planned, facts });
  return {
    ...leadership,
    warnings: [...warnings, ...stragglers(leadership).map(describeStragglers)],
    ...(failover && { failover }),
  };
}

const ALONE: NodeStatus = { state: "ISOLATED", detail: ISOLATED };
/** A host that may not start again has this state. `startWarnings` gives the detail. */
const FRAGILE: NodeStatus = { state: "DEGRADED", detail: "" };
