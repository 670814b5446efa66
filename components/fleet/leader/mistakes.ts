/**
 * An edit of the inventory would take the lead from the host that has it. This decides whether the edit is a mistake,
 * and finds the line. Pure.
 * Example: hub-1 leads, and its role becomes `cordinator`. That line is returned, and the run is refused. An edit that
 * sets `preferred_leader: hub-2` is deliberate, so it passes.
 * Rules: components/fleet/leader/README.md
 */

import { type CheckedInventory, type Host } from "../../../hosts/checkedInventory";
import { type Finding, formatPath, type Path, quote, type Report } from "../../../hosts/finding";
import { type PlainMapping } from "../../../hosts/mapping";
import { findingsOfMisplaced } from "../../../hosts/misplacedHosts";
import { relayReason } from "../../../hosts/plan/addresses";
import { type Failover, type FleetPlan } from "../../../hosts/plan/types";
import { findNearIn } from "../../../hosts/suggestions";
import { CUT_OFF_OVERRIDE } from "../common/overrides";

export interface LeaderEdit {
  /** The leader that the stack has recorded. */
  readonly leader: string;
  /** The failover that has made it the leader, if one has. */
  readonly failover: Failover | undefined;
  /** The inventory of the last `up`, if the stack has it. */
  readonly lastInventory: PlainMapping | undefined;
  readonly fleet: CheckedInventory;
  readonly plan: FleetPlan;
  readonly findings: readonly Finding[];
  /** True if its entry is missing, and the run takes that for a mistake. */
  readonly hasVanished: boolean;
}

/** A mistake is a finding of `fleet check`, or a line that is wrong only because of who leads now. */
export type LeaderMistake = Finding | Report;

const isNear = (word: string, to: string): boolean => findNearIn([to])(word) === to;

/** Returns the mistakes, or none if the leader stays, or the inventory replaces it on purpose. */
export function leaderMistakes(change: LeaderEdit): LeaderMistake[] {
  const { leader, fleet, plan } = change;
  if (!plan.hosts.has(leader)) return missingEntry(change);
  if (plan.coordinator === leader || isTakenOut(change) || namesSuccessor(change)) return [];
  const host = fleet.hosts.get(leader);
  const misspelt = host ? misspeltRole(host, change) : [];
  const hasOtherRole = host !== undefined && host.role !== "coordinator" && misspelt.length === 0;
  const stepsAside = hasOtherRole && hasReplacement(change);
  // A standby that has taken over has never needed the role, so lacking it shows no intention.
  if (stepsAside && !change.failover) return [];
  const refusals = fleet.refused.has(leader) ? errorsOf(leader, change.findings) : [];
  if (refusals.length > 0 && !stepsAside) return refusals;
  if (misspelt.length > 0) return misspelt;
  if (host && (hasOtherRole || relayReason(host) !== null) && !hasReplacement(change))
    return [lostRole(host, change)];
  const ofVoters = misspeltVoter(change);
  return ofVoters.length > 0 ? ofVoters : misspeltChoice(change);
}

/** The entry of a dead leader may be deleted, and any leader's may be renamed. */
function missingEntry({ leader, findings, hasVanished }: LeaderEdit): LeaderMistake[] {
  const misplaced = findingsOfMisplaced(leader, findings);
  if (misplaced.length > 0 || !hasVanished) return misplaced;
  return [
    {
      code: "coordinator-missing",
      path: ["hosts"],
      atKey: true,
      message: `the leader ${quote(leader)} has no entry, but it may still run`,
      hint: `restore its entry, with status: retired if it is to leave; ${CUT_OFF_OVERRIDE}`,
    },
  ];
}

/** Returns whether the leader's entry is switched off, even if it has an error too. */
function isTakenOut({ leader, fleet, plan }: LeaderEdit): boolean {
  const [planned, host] = [plan.hosts.get(leader), fleet.hosts.get(leader)];
  if (planned?.action === "skip") return planned.skipKind !== "proxy";
  return host?.status.kind === "inactive" || host?.p2pEnabled === false;
}

function namesSuccessor({ fleet, plan, failover, lastInventory }: LeaderEdit): boolean {
  const { coordinator } = plan;
  if (coordinator === null) return false;
  if (failover !== undefined && fleet.undoFailover === failover.at) return true;
  if (fleet.preferredLeader !== undefined) return fleet.preferredLeader === coordinator;
  // Giving the role to a host that did not have it names that host too.
  const hosts = Object(lastInventory?.["hosts"]) as Record<string, { role?: unknown } | null>;
  const lastRole = hosts[coordinator]?.role;
  const hadRole = typeof lastRole === "string" && lastRole.trim().toLowerCase() === "coordinator";
  return lastInventory !== undefined && !hadRole;
}

/** Returns whether a voter with the role would lead, and nothing in the file still asks for the old leader. */
function hasReplacement({ leader, fleet, plan }: LeaderEdit): boolean {
  return plan.voters.declared.includes(plan.coordinator ?? "") && fleet.preferredLeader !== leader;
}

function errorsOf(name: string, findings: readonly Finding[]): Finding[] {
  const entry = formatPath(["hosts", name]);
  const isInEntry = (path: string): boolean =>
    path.startsWith(entry) && /^($|[.[])/.test(path.slice(entry.length));
  return findings.filter(({ severity, path }) => severity === "error" && isInEntry(path));
}

/** Returns the findings about a key, and about the keys beside it that look like a misspelling of it. */
function findingsAbout(parent: Path, key: string, findings: readonly Finding[]): Finding[] {
  const prefix = parent.length === 0 ? "" : `${formatPath(parent)}.`;
  return findings.filter(({ code, path }) => {
    const written = path.startsWith(prefix) ? path.slice(prefix.length) : "";
    return code === "invalid-value"
      ? written === key
      : code === "misspelt-key" && isNear(written, key);
  });
}

/** Any word is a role for the daemon, so only its likeness to `coordinator` shows that one is a typo. */
function misspeltRole({ name, role }: Host, { findings }: LeaderEdit): LeaderMistake[] {
  if (role === "") return findingsAbout(["hosts", name], "role", findings);
  if (!isNear(role, "coordinator")) return [];
  return [
    {
      code: "coordinator-missing",
      path: ["hosts", name, "role"],
      message: `only a host with role: coordinator can lead, and this says ${quote(role)}`,
      hint: 'Did you mean "coordinator"?',
    },
  ];
}

function lostRole(host: Host, { fleet }: LeaderEdit): Report {
  const { name, role } = host;
  const relayed = relayReason(host);
  const lack =
    relayed !== null
      ? `is in relay mode (${relayed}), in which it cannot lead`
      : `has ${role === "" ? "no role" : `the role ${quote(role)}`}`;
  const heir = fleet.hosts
    .values()
    .find((one) => one.role === "coordinator" && one.name !== name && fleet.refused.has(one.name));
  const withoutHeir = heir
    ? `${heir.name}, which has role: coordinator, is refused (${fleet.refused.get(heir.name)?.join("; ")})`
    : "no other voter has role: coordinator";
  const conflict = fleet.preferredLeader === name ? "preferred_leader still names it" : withoutHeir;
  const remedy = relayed === null ? "set role: coordinator" : "turn its relay mode off";
  return {
    code: "coordinator-missing",
    path: ["hosts", name, "role"],
    message: `the leader ${lack}, but ${conflict}`,
    hint: `${heir ? "pull the latest inventory; if it is the latest, " : ""}${remedy}, or name a successor with fleet leader NAME --write`,
  };
}

/** A voter with the role is preferred, so a typo in the leader's line of `p2p_voters` can move the lead too. */
function misspeltVoter({ leader, plan, findings }: LeaderEdit): Finding[] {
  const { declared } = plan.voters;
  const isMisspelt =
    !declared.includes(leader) &&
    declared.some((name) => !plan.hosts.has(name) && isNear(name, leader));
  return isMisspelt ? findings.filter(({ code }) => code === "voter-unknown") : [];
}

/** Finds the typo by which the file no longer chooses the leader among several hosts with the role. */
function misspeltChoice({ leader, fleet, plan, findings, failover }: LeaderEdit): LeaderMistake[] {
  const { preferredLeader: preferred, eloCoordinator: elo } = fleet;
  // After a failover, the file goes on naming the host that has failed.
  const meant = failover?.from ?? leader;
  const wrongName = (path: Path, name: string): Report => ({
    code: "preferred-leader",
    path,
    message: `${quote(name)} ${plan.hosts.has(name) ? "cannot lead" : "is not a host of the file"}`,
    hint: `Did you mean ${quote(meant)}?`,
  });
  if (preferred === leader) return findings.filter(({ code }) => code === "preferred-leader");
  if (preferred !== undefined) {
    const isChosenByElo = elo === plan.coordinator && !isNear(preferred, meant);
    return isChosenByElo ? [] : [wrongName(["preferred_leader"], preferred)];
  }
  const ofKey = findingsAbout([], "preferred_leader", findings);
  if (ofKey.length > 0 || elo === undefined || plan.hosts.has(elo)) return ofKey;
  return isNear(elo, meant) ? [wrongName(["elo_sync", "coordinator"], elo)] : [];
}
