/** Replaces the probe's results with the last run's outcomes, for `p2p:probe: off`. */

import { type ProbeResult } from "../../host/probe/types";
import { type HostGoal } from "./goals";
import { type PreviousRun } from "./previousRun";

const NOT_PROBED = "not probed (p2p:probe is off)";

/**
 * Reports every host as not asked, so that nothing is changed on a guess. The reason says whether the wanted release
 * was healthy there in the last run.
 */
export function resultsWithoutProbe(
  goals: readonly HostGoal[],
  previous: PreviousRun,
): Map<string, ProbeResult> {
  return new Map(
    goals.map((goal): [string, ProbeResult] => {
      const { activate } = goal;
      const isCurrent =
        activate.state === "present" && previous.releases[goal.name] === activate.digest;
      const reason = isCurrent
        ? `${NOT_PROBED}; its release was healthy in the last run`
        : `${NOT_PROBED}; a release is waiting for it`;
      return [
        goal.name,
        { class: "unreachable", kind: "timed-out", isAssumed: true, reason, milliseconds: 0 },
      ];
    }),
  );
}
