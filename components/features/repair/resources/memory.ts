/** What a run leaves in the stack for the next pass. Pure. */

import { failureOf } from "../../../fleet/run/commandResult";
import { type RunEnd } from "../../../fleet/run/hooks";
import { isActivated, type Task, type TaskResult } from "../../../fleet/run/task";
import { blameFor } from "../../../fleet/rollout/failures";
import { changedInputs, isStanding } from "../refusal";
import { type Confirmation, type Inputs, type RepairState, type TimesByHost } from "../state";
import { countFor, lacksRelease, withinDay } from "./guard";

type End = Pick<RunEnd, "tasks" | "results" | "trials">;

const endingsOf = (result: TaskResult | undefined) =>
  result ? [result.prepare, result.secrets, result.join, result.activate] : [];

export function afterPass(last: RepairState, end: End, now: string): RepairState {
  const isChanged = ({ name }: Task): boolean =>
    endingsOf(end.results.get(name)).some(
      (one) =>
        one.kind === "lost" || (one.kind === "verdict" && one.verdict.outcome !== "deferred"),
    );
  const counted = (count: "passes" | "starts"): TimesByHost =>
    Object.fromEntries(
      [...end.tasks.values()].flatMap((task) => {
        const isCounted = isChanged(task) && countFor(task) === count;
        const times = [...withinDay(last[count]?.[task.name], now), ...(isCounted ? [now] : [])];
        return times.length > 0 ? [[task.name, times]] : [];
      }),
    );
  const withheld = { ...withheldAfter(end), ...last.withheld };
  return {
    confirmed: last.confirmed,
    withheld,
    passes: counted("passes"),
    starts: counted("starts"),
  };
}

export interface AttendedRun {
  readonly inputs: Inputs;
  readonly stackFile?: string;
  readonly now: string;
  /** `--target`, `--exclude` or `P2P_LIMIT` has left something out. */
  readonly isPartial: boolean;
  readonly hasSource: boolean;
  /** Times of the rollbacks that the run has seen. */
  readonly rollbacks: readonly string[];
}

export function afterUp(last: RepairState, end: End, run: AttendedRun): RepairState {
  const same =
    last.confirmed && changedInputs(last.confirmed.inputs, run.inputs).length === 0
      ? last.confirmed
      : null;
  // Neither the old nor the new inputs are meant for all hosts then.
  if (run.isPartial)
    return { ...last, confirmed: same, withheld: { ...withheldAfter(end), ...last.withheld } };
  // So that an `up` without changes has the same outputs.
  const isAsBefore = same && !run.rollbacks.some((at) => isStanding(at, same));
  const { at, rollbacks } = isAsBefore ? same : { at: run.now, rollbacks: run.rollbacks };
  const checkouts = run.hasSource ? {} : checkoutsOf(end, last.confirmed);
  const { inputs, stackFile } = run;
  const confirmed = { at, inputs, ...(stackFile && { stackFile }), rollbacks, checkouts };
  // An `up` that has not reached the host with the failure has learnt nothing about the release.
  const unseen = Object.entries(same ? last.withheld : {}).filter(
    ([, failedOn]) => !end.tasks.get(failedOn)?.facts,
  );
  const withheld = { ...Object.fromEntries(unseen), ...withheldAfter(end) };
  return { ...last, confirmed, withheld };
}

function checkoutsOf({ tasks }: End, last: Confirmation | null): Confirmation["checkouts"] {
  return Object.fromEntries(
    [...tasks].flatMap(([name, { facts }]) => {
      const commit = facts ? facts.source?.commit : last?.checkouts[name];
      return commit ? [[name, commit]] : [];
    }),
  );
}

/** A release that has failed is tried nowhere. A first installation may fail for reasons of its own host. */
function withheldAfter({ tasks, results, trials }: End): Record<string, string> {
  const hasFailed = ({ name }: Task): boolean =>
    endingsOf(results.get(name)).some((one) => one.kind === "verdict" && failureOf(one));
  const lacking = [...tasks.values()].filter(
    (task) => lacksRelease(task) && !isActivated(results.get(task.name)),
  );
  const failed = [...tasks.values()].filter((task) => lacksRelease(task) && hasFailed(task));
  // Trouble such as local work in one checkout says nothing against proven code.
  const failsAlone = ({ name }: Task): boolean =>
    trials?.verdictFor(name)?.state === "proven" &&
    endingsOf(results.get(name)).every(
      (one) => one.kind !== "verdict" || !failureOf(one) || blameFor(one.verdict, false) === "host",
    );
  const canary = failed.find((task) => task.facts?.release.good && !failsAlone(task));
  return Object.fromEntries([
    ...(canary ? lacking.map(({ name }) => [name, canary.name] as const) : []),
    ...failed.map(({ name }) => [name, name] as const),
  ]);
}
