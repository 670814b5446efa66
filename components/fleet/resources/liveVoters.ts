/** Counts the voters that are alive after a run, or after the run that a preview predicts. Pure. */

import { type VoterPlan } from "../../../hosts/plan/types";
import { SERVICE_RESTART } from "../../host/restart";
import { isAlive, witnessed } from "../quorum";
import { type Light } from "../report/notice";
import { type RunEnd } from "./feature";
import { isActivated, oldDaemonAnswers, type Task, type TaskResult } from "./task";
import { isPlanned } from "../rollout/resources/forecast";

type End = Pick<RunEnd, "tasks" | "results" | "members">;

/**
 * Counts the live voters. As in `fleet status`, a voter that cannot be probed does not count.
 * @returns undefined if the voters belong to another stack, and no daemon of this one can tell; also if an uninstall
 * may leave a daemon running that it has not waited for
 */
export function votersAlive({ effective }: VoterPlan, end: End): number | undefined {
  const { tasks, results, members } = end;
  const states = effective.map((name) => {
    const [task, member] = [tasks.get(name), members?.get(name)];
    if (task?.activate.spec.state === "absent")
      return (
        oldDaemonAnswers(results.get(name)) ??
        (leavesNoDaemon(task, results.get(name)) ? false : undefined)
      );
    if (task) return runsAfter(task, results.get(name));
    if (member) return member.outcome.kind === "member";
    const seen = [...tasks.values()].map((other) => witnessed(other.name, other.facts, name));
    return seen.includes(true) || seen.find((one) => one !== undefined);
  });
  return states.includes(undefined) ? undefined : states.filter(Boolean).length;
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
  // An old daemon that has come back has its old ID again.
  if (facts?.oldDaemon && !isAlive(name, facts)) return false;
  return rollback?.ok ?? (!wasStopped && isAlive(name, facts));
}

/**
 * Returns why a fleet without a quorum is not green. That alone does not make it red: `p2p:policy` says which runs
 * fail.
 * @param light the run's light so far; if it is not green, its reasons name the missing voters already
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
