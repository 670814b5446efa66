/** Decides whether a release is safe enough for a host to take it while nobody watches. Pure. */

import { failureOf } from "../../fleet/resources/commandResult";
import { type FeatureRun, type RunEnd, type RunStart } from "../../fleet/resources/feature";
import { type Task } from "../../fleet/resources/task";

export function trustIn(
  _s: RunStart,
  end: RunEnd,
  _c: readonly FeatureRun[],
): (task: Task) => boolean {
  return () => ![...end.results.values()].some(({ activate }) => failureOf(activate));
}
