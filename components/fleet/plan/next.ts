/** Chooses the steps with which a plan ends. Pure. */

import { type ChangePlan } from "../common/planTypes";
import { commandLine } from "../next/commandLine";
import { type NextStep } from "../next/nextStep";
import { type RunRecap } from "../report/commits";
import { type Caller, stepsOf } from "../report/steps";
import { summarizePlan } from "./text";

export function errorSteps({ errors = [] }: ChangePlan, stack: string | undefined): NextStep[] {
  if (errors.length === 0) return [];
  const advice = "Correct the errors in the inventory, and check it again";
  return [
    { advice, command: commandLine({ stack }, "check"), effect: "manual", urgency: "leader" },
  ];
}

/**
 * Returns the steps of a preview: those of its recap, and the `up` that applies its plan.
 * @param advice says when to apply it
 */
export function planSteps(
  recap: RunRecap,
  caller: Caller,
  advice = "If this plan is what you want, apply it",
): NextStep[] {
  const { plan, steps = [] } = recap;
  if (!plan) return stepsOf(recap, caller);
  const { stack, limit = [] } = plan.run ?? {};
  const ofErrors = caller.by === "lab" ? [] : errorSteps(plan, stack);
  // The step of a hold or of a takeover has the run that fits it, and a plan with an error is not to be applied.
  const isOpen =
    ofErrors.length === 0 && !steps.some(({ up, urgency }) => up && urgency !== "absent");
  const canApply =
    plan.run &&
    !plan.ofUp &&
    isOpen &&
    recap.light !== "red" &&
    !recap.isRejected &&
    hasChanges(plan);
  const apply = { advice, up: { stack, limit }, effect: "changes", urgency: "host" } as const;
  return [
    ...ofErrors,
    ...stepsOf(canApply ? { ...recap, steps: [...steps, apply] } : recap, caller),
  ];
}

export const hasChanges = (plan: ChangePlan): boolean =>
  summarizePlan({
    ...plan,
    entries: plan.entries.filter(({ section }) => section !== "leftOut"),
  }) !== undefined;
