/**
 * A pass of `fleet repair` has found hosts that differ from the confirmed state. This decides which of them it must
 * leave to a person, and holds their commands. Pure.
 * Example: The daemons on w1 and w2 are down, and an operator has drained w2. Only w1 is started, unless it has reached
 * `maxPerDay`.
 * Rules: components/features/repair/README.md
 */

import { condition } from "../../../fleet/conditions/catalogue";
import { hold, type Waiting } from "../../../fleet/conditions/hold";
import { look, byHand } from "../../../fleet/conditions/step";
import { hasWork } from "../../../fleet/resources/stage";
import { holdTask } from "../../../fleet/run/holdTask";
import { type Task } from "../../../fleet/run/task";
import { isFlagged } from "../../../fleet/state/leader";
import { isAlive } from "../../../fleet/voters/quorum";
import { type VoterFacts } from "../../../fleet/voters/voterFacts";
import { type Facts } from "../../../host/facts";
import { isLeaving } from "../../../host/join";
import { NODE_CONF } from "../../../host/names";
import { bringsNewCode, commitOf, hasFailedBefore, undoesRollback } from "../../../host/restart";
import { withoutRepeats } from "../prepared";
import { wasRolledBack } from "../refusal";
import { type RepairState } from "../state";

const REPAIRS_SPENT = condition({
  code: "repairs-spent",
  light: "policy",
  scope: "host",
  text: "The host has reached its daily repair limit.",
  remedy: "find the cause with fleet why HOST, and run fleet up",
  step: ({ hosts: [first = ""], command }) =>
    look(`Find out why ${first} keeps failing`, command("why", first)),
});

const NEEDS_PERSON = condition({
  code: "needs-person",
  light: "policy",
  scope: "host",
  text: "Repair does not make this change unattended.",
  remedy: "read fleet preview, and run fleet up",
  step: ({ names, command }) =>
    look(`See what a run would change on ${names}, and apply that yourself`, command("preview")),
});

const OUT_OF_SERVICE = condition({
  code: "out-of-service",
  light: "yellow",
  scope: "host",
  cause: "deferred",
  text: "Repair leaves a drained or retired host alone.",
  remedy: "run fleet drain HOST --end, or remove the host with fleet up",
  step: ({ names }) => ({
    ...byHand(`End the drain of ${names}, or remove it from the fleet with a run of your own`),
    urgency: "later",
  }),
});

const DAY_MS = 86_400_000;

export interface GuardRules {
  readonly state: RepairState;
  readonly maxPerDay: number;
  /** ISO 8601. */
  readonly now: string;
  /** The planned leader. */
  readonly leader: string | null;
}

export function withinDay(times: readonly string[] | undefined, now: string): string[] {
  return (times ?? []).filter((at) => Date.parse(now) - Date.parse(at) < DAY_MS);
}

/**
 * Returns which daily limit a repair counts against. Starting a dead daemon has a limit of its own. Otherwise a file that
 * keeps changing could use up the day's repairs, and a crashed daemon would stay down.
 */
export function countFor({ name, facts }: Task): "passes" | "starts" {
  return isAlive(name, facts) ? "passes" : "starts";
}

/** Returns whether the host was last healthy on another release than the wanted one, or on none. */
export function lacksRelease({ activate: { spec }, facts }: Task): boolean {
  if (spec.state === "absent" || spec.keepsRelease) return false;
  return !facts || facts.release.good !== spec.digest || bringsNewCode(spec, facts);
}

export function guardTasks(tasks: readonly Task[], rules: GuardRules, voters: VoterFacts): Task[] {
  const failedCommits = failedCommitsOf(tasks, voters);
  // While the leader moves, voters have no daily limit. Stopping halfway would leave two leaders, or none.
  const isMoving = tasks.some(
    (task) => (task.isVoter || task.name === rules.leader) && changesRole(task, rules.leader),
  );
  const within = isMoving ? { ...rules, maxPerDay: Infinity } : rules;
  return tasks.map(withoutRepeats).map((task) => {
    const { facts } = task;
    if (!facts || !hasWork(task)) return task;
    const decision =
      outOfService(task, facts) ?? needsPerson(task, facts, rules.state, failedCommits);
    return decision ? holdTask(task, decision) : withinLimit(task, task.isVoter ? within : rules);
  });
}

/** Returns each commit that has failed, with its host. A worker's failure says nothing against what most voters run. */
function failedCommitsOf(tasks: readonly Task[], voters: VoterFacts): Map<string, string> {
  const mostVotersRun = (commit: string): boolean =>
    [...voters.values()].filter(({ release }) => release.goodCommit === commit).length >
    voters.size / 2;
  return new Map(
    tasks.flatMap(({ name, facts }) =>
      (facts?.release.failed ?? []).flatMap(({ commit }) =>
        commit && (voters.has(name) || !mostVotersRun(commit)) ? [[commit, name]] : [],
      ),
    ),
  );
}

function withinLimit(task: Task, { state, maxPerDay, now }: GuardRules): Task {
  const count = countFor(task);
  if (withinDay(state[count]?.[task.name], now).length < maxPerDay) return task;
  const spent =
    count === "starts"
      ? `its daemon is down again, and has had its ${maxPerDay} repairs`
      : `it has had its ${maxPerDay} repairs`;
  const held = holdTask(task, hold(REPAIRS_SPENT, `${spent} in 24 hours (p2p:repair.maxPerDay)`));
  return { ...held, isGivenUp: count === "starts" };
}

/** Holds a host that an operator is taking out of service. Leaving it alone is no failure. */
function outOfService({ prepare, activate }: Task, facts: Facts): Waiting | undefined {
  if (activate.spec.state === "absent" || isLeaving(prepare.spec, facts))
    return hold(OUT_OF_SERVICE, "repair removes nothing from a host; fleet up does");
  return facts.drain ? hold(OUT_OF_SERVICE, "repair leaves a drained host alone") : undefined;
}

function needsPerson(
  task: Task,
  facts: Facts,
  state: RepairState,
  failedCommits: ReadonlyMap<string, string>,
): Waiting | undefined {
  const { name, activate } = task;
  const isRolledBack = state.confirmed !== null && wasRolledBack(facts, state.confirmed);
  if (isRolledBack || (!task.heldRelease && undoesRollback(activate.spec, facts)))
    return hold(NEEDS_PERSON, "repair undoes no rollback");
  const failedOn = whereFailed(task, facts, state, failedCommits);
  if (failedOn !== undefined)
    return hold(
      NEEDS_PERSON,
      `its release has failed on ${failedOn}, and repair does not try it again`,
    );
  if (task.voterStep) return hold(NEEDS_PERSON, "repair changes no voters");
  if (task.together) return hold(NEEDS_PERSON, "repair does not restart all daemons at once");
  const confirmed = state.confirmed?.checkouts[name];
  if (confirmed !== undefined && confirmed !== (facts.source?.commit ?? confirmed))
    return hold(NEEDS_PERSON, "its checkout has another commit than at the last confirmed up");
  return undefined;
}

function whereFailed(
  task: Task,
  facts: Facts,
  { withheld }: RepairState,
  failedCommits: ReadonlyMap<string, string>,
): string | undefined {
  const { spec } = task.activate;
  if (spec.state === "absent" || !lacksRelease(task)) return undefined;
  if (hasFailedBefore(spec, facts)) return task.name;
  const commit = commitOf(spec.release);
  const isNew = commit !== null && commit !== facts.release.goodCommit;
  return withheld[task.name] ?? (isNew ? failedCommits.get(commit) : undefined);
}

/** Returns whether the host becomes the leader, or stops being one. */
function changesRole({ name, facts }: Task, leader: string | null): boolean {
  const leads = name === leader;
  return facts?.files[NODE_CONF] !== undefined && isFlagged(facts, leads) !== leads;
}
