/**
 * An operator's run can end green while `fleet repair` remains suspended. This adds the next step that resumes it.
 * Pure.
 * Example: New settings reach only w1, by `--limit w1`. The recap says that repair needs a run on all hosts.
 * Rules: components/features/repair/README.md
 */

import { ALL_HOSTS, change, TOPICS } from "../../fleet/conditions/step";
import { commandLine } from "../../fleet/next/commandLine";
import { type NextStep } from "../../fleet/next/nextStep";
import { type RepairRecords } from "./records";
import { isSinceLastUp } from "./refusal";
import { type Confirmation } from "./state";

/**
 * Returns a step for each reason why passes refuse after this run. No other screen would say so before a host fails.
 * @param confirmed what is confirmed after the run
 * @param rollbacks the times of the rollbacks that the run has seen
 */
export function suspensionSteps(
  confirmed: Confirmation | null,
  rollbacks: readonly string[],
  pause: RepairRecords["pause"],
  stack: string,
): NextStep[] {
  const isUnconfirmed = !confirmed || rollbacks.some((at) => isSinceLastUp(at, confirmed));
  const until = "Automatic repair and failover are suspended until a run on all hosts";
  const resume = commandLine({ stack }, "repair", "--resume");
  return [
    ...(isUnconfirmed ? [change(until, ALL_HOSTS)] : []),
    ...(pause?.isPaused
      ? [
          change(
            `Automatic repair and failover are suspended, because ${pause.operator} has paused them. To resume them`,
            resume,
          ),
        ]
      : []),
  ].map((step) => ({ ...step, urgency: "later", isAlwaysShown: true, topic: TOPICS.repair }));
}
