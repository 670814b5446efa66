/**
 * Chooses what the short form of `fleet status` lists below its verdict. Pure; every judgement is one of the full form.
 */

import { describeIdentity } from "../../components/features/identity/status";
import { describePaths } from "../../components/features/paths/health";
import { NO_JOBS } from "../../components/fleet/leader/followers";
import { isBroken } from "../../components/fleet/leader/leadership";
import { describeLeadership } from "../../components/fleet/leader/leadershipText";
import { ALIKE, patternOf } from "../../components/fleet/report/foldRecap";
import { describeNoContact } from "../../components/fleet/report/noContact";
import { minute } from "../../components/fleet/report/text";
import { linkNotes } from "../../components/fleet/work/links";
import { type Problem } from "../../components/fleet/work/types";
import { groupBy } from "../../components/shared/groupBy";
import { hostList } from "../../components/shared/hostList";
import { type Adviser, type Concern } from "./concern";
import { type FleetStatus, type HostStatus } from "./fleetStatus";
import { describeRepair, isRepairing, remedyFor, type RepairStatus } from "./lastPass";
import { followsFromLostContact, NetworkConcerns } from "./networkConcerns";
import { observedLine } from "./observed";
import { REMEDIES } from "./problems";
import { byNumber } from "./providers";
import { describeRollout } from "./rollout";
import { describeStale, errorLines } from "./sinceStart";
import { tunnelRemarks } from "./tunnelRemarks";

const SHOWN_HOSTS = 3;

/** Lists what needs a person: concerns of the whole fleet first, then hosts that are down, then the rest. */
export function concernsOf(status: FleetStatus, adviser: Adviser): Concern[] {
  const { hosts, problems = [], rollout, repair } = status;
  const { forHosts, command } = adviser;
  const network = new NetworkConcerns(status, adviser);
  const isOffNetwork = ({ state, paths }: HostStatus): boolean =>
    state === "UNREACHABLE" || state === "ISOLATED" || paths?.verdict === "cut off";
  const offNetwork = new Set(hosts.filter(isOffNetwork).map(({ host }) => host));
  const ofHosts = (some: readonly HostStatus[]): Concern[] =>
    alike(some.filter((host) => !followsFromLostContact(host, status)).map(troubleOf)).map(
      ({ text, names }) => ({
        text,
        details: network.explainedBy(names.filter((name) => offNetwork.has(name))),
        next: forHosts(names),
        ...(names.length === 1 && { about: names[0] }),
      }),
    );
  const mute = hosts.flatMap(({ host, state, paths }) =>
    state === "HEALTHY" && paths?.problem ? [{ host, text: paths.problem }] : [],
  );
  return [
    ...fleetConcerns(status, adviser),
    ...network.lostContact(),
    ...ofHosts(hosts.filter(({ state }) => state !== "HEALTHY")),
    ...ofHosts(hosts.filter(isHindered)),
    ...workConcerns(problems, adviser),
    ...staleConcerns(hosts, adviser),
    ...alike(mute).map(({ text, names: [first = ""] }) =>
      concern(text, "read the forwarder's log", command("logs", first)),
    ),
    ...network.rest(),
    // After a rollback, `up` would ship the bad commit again, so the advice is to look first.
    ...(rollout?.switching.length === 0
      ? [concern(describeRollout(rollout), "see what up would change", command("preview"))]
      : []),
    ...(repair && !isRepairing(repair) ? [repairConcern(repair, adviser)] : []),
  ];
}

/** Returns what is worth knowing, but may be intended or pass by itself. */
export function remarksOf(status: FleetStatus): string[] {
  const { hosts, leader, identity, tunnels, round = [], unmanaged = [] } = status;
  const about = (names: readonly string[], text: string) =>
    names.length === 0 ? [] : [`${hostList(names, SHOWN_HOSTS)}: ${text}`];
  const details = hosts
    .filter((host) => host.state === "HEALTHY" && host.detail !== "" && !isHindered(host))
    .map(({ host, detail }) => ({ host, text: detail }));
  const exposed = hosts.flatMap(({ host, listens }) => (listens === "all, exposed" ? [host] : []));
  const isUsual = !leader || isBroken(leader) || describeLeadership(leader) === leader.planned;
  return [
    ...(isUsual ? [] : [`leader: ${describeLeadership(leader)}`]),
    ...about(exposed, "the daemon listens on all addresses, and no firewall of ours guards it"),
    ...newErrorRemarks(hosts),
    ...observedRemarks(hosts),
    ...alike(details).map(({ text }) => text),
    ...about(leader?.withoutJobs ?? [], NO_JOBS),
    ...linkNotes(round),
    ...(identity ? describeIdentity(identity).slice(1) : []),
    ...about(tunnels?.unknown ?? [], "nobody answers at this tunnel's name"),
    ...tunnelRemarks(status, SHOWN_HOSTS),
    ...about(
      unmanaged.map(({ node }) => node),
      "joined by itself, and is not in the inventory; --full shows the entry to add",
    ),
  ];
}

/** Names the daemons that have not read an edit of the inventory, with the command that restarts them. */
export function staleConcerns(hosts: readonly HostStatus[], { forHosts }: Adviser): Concern[] {
  const names = hosts.flatMap(({ host, staleKeys }) => (staleKeys ? host : []));
  if (names.length === 0) return [];
  const keys = [...new Set(hosts.flatMap(({ staleKeys = [] }) => staleKeys))].sort();
  const text = `${hostList(names, SHOWN_HOSTS)}: ${describeStale(keys)}`;
  return [{ text, next: forHosts(names, "stale-keys") }];
}

/** Quotes the errors that recent releases have brought, each once for all of its hosts. */
export function newErrorRemarks(hosts: readonly HostStatus[]): string[] {
  const found = hosts.flatMap((one) => errorLines(one).map((text) => ({ host: one.host, text })));
  return alike(found).map(({ text }) => text);
}

/** Says where programs have stalled and what has taken the memory. Stalls of running releases come first. */
export function observedRemarks(hosts: readonly HostStatus[]): string[] {
  const remarks = (isEarlier: boolean) =>
    alike(
      hosts
        .filter(({ observed }) => (observed?.stalls[0]?.isEarlier ?? false) === isEarlier)
        .flatMap((one) => observedLine(one).map((text) => ({ host: one.host, text }))),
    );
  return [...remarks(false), ...remarks(true)].map(({ text }) => text);
}

const concern = (text: string, advice: string, command: string): Concern => ({
  text,
  next: { advice, command },
});

function fleetConcerns(status: FleetStatus, { command, forHosts }: Adviser): Concern[] {
  const { hosts, voters, leader, tunnels } = status;
  const concerns: Concern[] = [];
  if (voters.noContact) {
    const advice = "the fleet itself may be healthy; to ask again";
    concerns.push(concern(describeNoContact(voters.noContact), advice, command("status")));
  } else if (voters.alive < voters.quorum) {
    const text = `no quorum: it takes ${voters.quorum} of the ${voters.declared} voters, and ${voters.alive} ${voters.alive === 1 ? "is" : "are"} alive`;
    const down = hosts.find(({ voter, state }) => voter && state !== "HEALTHY");
    concerns.push(
      down
        ? concern(text, "bring the voters back, beginning with", command("why", down.host))
        : concern(text, "see which voters cannot vote", command("plan")),
    );
  }
  const ofLeader = (text: string) => concern(text, "see who follows whom", command("leader"));
  if (leader && isBroken(leader)) {
    const text = `leader: ${describeLeadership(leader)}`;
    const down = hosts.find(({ host, state }) => host === leader.planned && state !== "HEALTHY");
    concerns.push(down ? { text, next: forHosts([down.host]) } : ofLeader(text));
  }
  concerns.push(...(leader?.warnings ?? []).map(ofLeader));
  if (tunnels && tunnels.open.length > 0) {
    const text = `open to everybody who knows the name: ${hostList(tunnels.open, SHOWN_HOSTS)}`;
    concerns.push(concern(text, "close the tunnels", command("up")));
  }
  return concerns;
}

/** Returns true for a healthy host that something keeps from its work. */
function isHindered({ state, gpu, work, paths }: HostStatus): boolean {
  const isOverLimit = work?.excused === null && work.causes.length > 0;
  const isBlocked = isOverLimit || Boolean(gpu?.problem) || paths?.verdict === "cut off";
  return state === "HEALTHY" && isBlocked;
}

interface Finding {
  readonly host: string;
  readonly text: string;
  /** Hosts with different kinds are not alike, whatever their texts. */
  readonly kind?: string;
}

function troubleOf({ host, provider, state, detail, since, paths, inMesh }: HostStatus): Finding {
  if (state === "HEALTHY") {
    const cutOff = paths?.verdict === "cut off" ? describePaths(paths) : "";
    return { host, text: [cutOff, detail].filter(Boolean).join("; ") };
  }
  const when = since === null ? "" : ` since ${minute(since)}`;
  const heard = inMesh ? "; its peers still count it as alive" : "";
  const text = `${state}${when}${detail === "" ? "" : `: ${detail}`}${heard}`;
  // The next step for a host without a login depends on its provider.
  return { host, text, kind: state === "UNREACHABLE" ? provider : "" };
}

/** Joins findings that differ only in names and numbers. The largest group comes first. */
function alike<T extends Finding>(findings: readonly T[]) {
  const sorted = [...findings].sort((a, b) => byNumber(a.host, b.host));
  const keyOf = ({ host, text, kind = "" }: T) => `${kind} ${patternOf(text, [host])}`;
  return groupBy(sorted, keyOf, ([first], members) => {
    const names = [...new Set(members.map(({ host }) => host))];
    const isSame = members.every(({ text }) => text === first.text);
    const text = `${hostList(names, SHOWN_HOSTS)}: ${first.text}${isSame ? "" : ALIKE}`;
    return { first, names, text };
  }).sort((a, b) => b.names.length - a.names.length);
}

/** Turns every problem of the section `problems` into a concern with its remedy. */
function workConcerns(problems: readonly Problem[], { forHosts, command }: Adviser): Concern[] {
  const ofFleet = problems.filter(({ host }) => host === null);
  const ofHosts = problems.flatMap((one) => (one.host === null ? [] : { ...one, host: one.host }));
  return [
    ...ofFleet.map(({ kind, text }) =>
      concern(text, `${REMEDIES[kind]}; to see more`, command("status", "--full")),
    ),
    ...alike(ofHosts).map(({ text, names, first }) => ({ text, next: forHosts(names, first) })),
  ];
}

function repairConcern(repair: RepairStatus, { command }: Adviser): Concern {
  const text = `fleet repair: ${describeRepair(repair)}`;
  if (repair.suspension) {
    const [remedy, ...words] = remedyFor(repair.suspension, repair.pause !== null);
    return concern(text, remedy, command(...words));
  }
  const advice = repair.isOverdue ? "check the timer that runs it; to try a pass" : "see them";
  return concern(text, advice, command("repair", "--dry-run"));
}
