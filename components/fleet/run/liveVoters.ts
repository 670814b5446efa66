/** Counts the voters that are alive after a run, or after the run that a preview predicts. Pure. */

import { type VoterPlan } from "../../../hosts/plan/types";
import { SERVICE_RESTART } from "../../host/restart";
import { type Light } from "../conditions/notice";
import { isAlive, seesAlive } from "../voters/quorum";
import { isPlanned } from "./forecast";
import { type RunEnd } from "./hooks";
import { isActivated, oldDaemonAnswers, type Task, type TaskResult } from "./task";

type End = Pick<RunEnd, "tasks" | "results" | "members">;

/**
 * Counts the live voters. As in `fleet status`, a voter that cannot be probed does not count.
 * @returns undefined if a voter's state is unknown. That happens if it belongs to another stack and no daemon here
 * reports on it, or if an uninstall may have brought the team's old daemon back.
 */
export function votersAlive({ effective }: VoterPlan, end: End): number | undefined {
  const { tasks, results, members } = end;
  const states = effective.map((name) => {
    const [task, member] = [tasks.get(name), members?.get(name)];
    if (task?.activate.spec.state === "absent") return runsAfterUninstall(task, results.get(name));
    if (task) return runsAfter(task, results.get(name));
    if (member) return member.outcome.kind === "member";
    const seen = [...tasks.values()].map((other) => seesAlive(other.name, other.facts, name));
    return seen.includes(true) || seen.find((one) => one !== undefined);
  });
  return states.includes(undefined) ? undefined : states.filter(Boolean).length;
}

function runsAfterUninstall(task: Task, result: TaskResult | undefined): boolean | undefined {
  const answers = oldDaemonAnswers(result);
  if (answers !== undefined || leavesNoDaemon(task, result)) return answers ?? false;
  const decision = result?.activateDecision;
  if (decision?.kind !== "waiting" || decision.cause === "limited") return undefined;
  return isAlive(task.name, task.facts);
}

/** Returns whether the host ends up uninstalled, and this run has brought no old daemon back. */
function leavesNoDaemon({ facts }: Task, result: TaskResult | undefined): boolean {
  const steps = result?.activate?.kind === "verdict" ? result.activate.verdict.steps : [];
  const isRestored = steps.some(
    ({ name, status }) => name === "old managers" && status === "changed",
  );
  return !isRestored && (isPlanned(result) || isActivated(result) || facts?.traces.length === 0);
}

function runsAfter({ name, facts }: Task, result: TaskResult | undefined): boolean {
  if (isPlanned(result) || isActivated(result)) return true;
  const activation = result?.activate;
  if (activation?.kind === "lost") return false;
  if (activation?.kind !== "verdict") return isAlive(name, facts);
  const { rollback, steps } = activation.verdict;
  const wasStopped = steps.some((step) => [SERVICE_RESTART, "service stop"].includes(step.name));
  // A rollback restores the team's old daemon with its old node ID, so it counts only if it did before.
  if (facts?.oldDaemon && !isAlive(name, facts)) return false;
  return rollback?.ok ?? (!wasStopped && isAlive(name, facts));
}

/**
 * Returns the recap's reason for a missing quorum. It does not fail the run by itself; `p2p:policy` decides that.
 * @param light is the run's status colour so far. If it is not green, the recap names the missing voters already.
 */
export function whyNoQuorum(
  { effective, quorum }: VoterPlan,
  alive: number | undefined,
  light: Light,
): string | undefined {
  if (effective.length === 0) return "no effective voter";
  const votes = alive ?? effective.length;
  if (votes >= quorum || light !== "green") return undefined;
  return `no quorum: ${votes} of ${quorum} votes`;
}
