/** Chooses the steps with which a plan ends. Pure. */

import { type ChangePlan } from "../common/planTypes";
import { UNREACHABLE } from "../conditions/probe";
import { TOPICS, byHand } from "../conditions/step";
import { commandLine } from "../next/commandLine";
import { type NextStep } from "../next/nextStep";
import { type RunRecap } from "../report/commits";
import { type Caller, stepsOf } from "../report/steps";
import { summarizePlan } from "./text";

export function errorSteps({ errors = [] }: ChangePlan, stack: string | undefined): NextStep[] {
  if (errors.length === 0) return [];
  const advice = "Correct the errors in the inventory, and check it again";
  return [byHand(advice, commandLine({ stack }, "check"), "leader")];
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
  if (!plan.run || plan.ofUp || ofErrors.length > 0 || !hasChanges(plan) || !isReady(recap))
    return [...ofErrors, ...stepsOf(recap, caller)];
  const apply = { advice, up: { stack, limit }, effect: "changes", urgency: "code" } as const;
  // What the hosts that have to wait need afterwards, the recap of that `up` says.
  const others = steps.filter(({ up, topic }) => !up && topic !== UNREACHABLE.code);
  return stepsOf({ ...recap, steps: [...precautionSteps(plan), ...others, apply] }, caller);
}

const precautionSteps = ({ entries }: ChangePlan) =>
  entries.flatMap(({ precaution }) =>
    precaution ? ({ advice: precaution, effect: "manual", urgency: "fleet" } as const) : [],
  );

/** These steps have the run that fits them, or say why none does. */
const OWN_RUN: readonly string[] = [TOPICS.takeover, TOPICS.wayBack, TOPICS.rejected];

/** Returns whether nothing speaks against `up`. Hosts that are busy or away do not, because it leaves them for later, unless it needs one as its canary. */
function isReady(recap: RunRecap): boolean {
  const { light, conditions = [], groups, steps = [], commits = [], isRejected } = recap;
  const waiting = groups.filter(({ kind }) =>
    ["deferred", "unreachable", "untrusted"].includes(kind),
  );
  return (
    light !== "red" &&
    !isRejected &&
    !commits.some(({ isBusyCanary }) => isBusyCanary) &&
    conditions.every(({ code }) => waiting.some((group) => group.code === code)) &&
    !steps.some(({ topic = "" }) => OWN_RUN.includes(topic))
  );
}

export const hasChanges = (plan: ChangePlan): boolean =>
  summarizePlan({
    ...plan,
    entries: plan.entries.filter(({ section }) => section !== "leftOut"),
  }) !== undefined;
