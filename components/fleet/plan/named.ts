/** Finds what a preview names before any file or variable: hosts, voters, the leader, and the user's edits. Pure. */

import { type Facts } from "../../host/facts";
import { type Change, type PlanEntry } from "../common/planTypes";
import { isSameList } from "../membership/lease";
import { type CommonOutputs, type RunStart } from "../run/hooks";
import { changeOf } from "../run/outcomes";
import { restarts, type Task } from "../run/task";
import { readState } from "../state/read";
import { detailIf, type Explains, EXPLAINS_NOTHING, explainerFor, type Named } from "./detail";
import { type InputEdit, editsBetween, encryptedSettings, inputsOf } from "./edits";
import { sectionOf } from "./hostChanges";
import { type HostReading } from "./hostValues";
import { peerListChange, roleChanges, roleOf, type Roles } from "./roles";

export interface Naming {
  readonly named: Named;
  /** These entries say who joins, votes and leads. */
  readonly members: readonly PlanEntry[];
  readonly readingOf: (task: Task) => HostReading;
}

const variableOn = (facts: Facts | undefined, name: string): string | undefined =>
  facts?.release.intact ? facts.installed?.daemon.environment[name] : undefined;

const votersOn = (facts: Facts | undefined): string[] | undefined =>
  variableOn(facts, "RINGRIFT_P2P_VOTERS")?.split(",").filter(Boolean);

/**
 * @param tasks have to come from `plannedPart`
 * @param outputs those that `up` would save
 */
export function nameChanges(
  start: RunStart,
  tasks: readonly Task[],
  leaving: readonly string[],
  outputs: CommonOutputs,
): Naming {
  const { config, plan, previous, inventory } = start;
  const wanted = { voters: plan.voters.declared, leader: plan.coordinator };
  const present = config.state === "present" ? presentRoles(start, tasks, wanted) : wanted;
  const roles = roleChanges(present, wanted);
  const joining = tasks.filter((task) => sectionOf(task) === "installs").map(({ name }) => name);
  const { inputs: last } = readState(config.scope.lastOutputs, "inputs");
  const now = inputsOf(inventory, config);
  const named: Named = {
    hosts: [...joining, ...leaving],
    voters: roles.movedVoters,
    leaders: roles.movedLeaders,
    hasCommit: tasks.some((task) => restarts(task) && changeOf(task, true).commit !== null),
    edits: last && editsBetween(last, now),
    encrypted: encryptedSettings(last ?? now, now),
  };
  const successor = tasks.find(({ name }) => name === plan.coordinator);
  const { peers, p2pDiscovery } = readState(config.scope.lastOutputs, "peers", "p2pDiscovery");
  const ofPeers = peers && p2pDiscovery && peerListChange({ peers, p2pDiscovery }, outputs);
  const members = [
    ...ofFleet(roles.leader, !successor || restarts(successor)),
    ...ofFleet(roles.voters, isSameList(outputs.voters, wanted.voters)),
    ...ofFleet(ofPeers, true),
    ...joining.flatMap((name): PlanEntry[] => {
      const host = plan.hosts.get(name);
      if (host?.action !== "deploy") return [];
      return [{ section: "members", hosts: [name], text: `joins as ${roleOf(host)}` }];
    }),
  ];
  const explainerOf = ({ name, facts }: Task): Explains => {
    // A host that has missed the last run, or whose release was edited, differs for more reasons than the plan names.
    const wasReached = ["healthy", "deferred"].includes(previous.hosts[name]?.state ?? "");
    if (!wasReached || !facts?.release.intact) return EXPLAINS_NOTHING;
    const explains = explainerFor(name, named);
    const hadVoters = isSameList(votersOn(facts) ?? [], present.voters);
    return (subject, what) => (subject !== "variable" || hadVoters) && explains(subject, what);
  };
  const isOfMembers = [named.hosts, named.voters, named.leaders].some(({ length }) => length > 0);
  const readingOf = (task: Task): HostReading => ({
    explains: explainerOf(task),
    rendered: last?.files?.[task.name] ?? [],
    isOfMembers,
  });
  return { named, members, readingOf };
}

function ofFleet(change: Change | undefined, isFinished: boolean): PlanEntry[] {
  if (!change) return [];
  const short = isFinished ? change.short : `${change.short} (this run does not finish that)`;
  return [{ ...change, short, section: "members", hosts: [] }];
}

/**
 * Returns who votes and leads now. The hosts' word comes before the state's, which may be outdated or lost. What neither
 * knows counts as unchanged, as in a first installation, whose hosts join in their roles.
 */
function presentRoles(
  { previous, config }: RunStart,
  tasks: readonly Task[],
  wanted: Roles,
): Roles {
  const flagOn = (facts: Facts | undefined) => variableOn(facts, "RINGRIFT_IS_COORDINATOR");
  const flagged = tasks.filter(({ facts }) => flagOn(facts) === "true").map(({ name }) => name);
  const recorded = previous.leader ? previous.leader.node : wanted.leader;
  // The state has the new leader as soon as a run has planned the move, even if that was held.
  const leader = flagged.includes(recorded ?? "") ? recorded : (flagged[0] ?? recorded);
  const ofLeader = votersOn(tasks.find(({ name }) => name === leader)?.facts);
  const stored = config.fromVoters ? undefined : previous.voters;
  const ofAny = tasks.map(({ facts }) => votersOn(facts)).find(Boolean);
  return { leader, voters: ofLeader ?? stored ?? ofAny ?? wanted.voters };
}

/**
 * Returns the entries of the user's edits. One that another entry says already is detail.
 * @param others the plan's entries about hosts
 */
export function editEntries(named: Named, others: readonly PlanEntry[]): PlanEntry[] {
  const isSaid = ({ key, variable, hosts }: InputEdit): boolean => {
    if (key === undefined) return hosts.every((host) => named.hosts.includes(host));
    if (key === "p2p_voters") return named.voters.length > 0;
    const isOnHosts = (one: PlanEntry) => hosts.every((host) => one.hosts.includes(host));
    return variable !== undefined && others.some((one) => one.name === variable && isOnHosts(one));
  };
  return (named.edits ?? []).map((edit) => {
    const { section, hosts, name, text, isEdit, key } = edit;
    const shownIn = key === "p2p:firewall" ? "outside" : undefined;
    return detailIf<PlanEntry>(isSaid(edit), { section, hosts, name, text, isEdit, shownIn });
  });
}
