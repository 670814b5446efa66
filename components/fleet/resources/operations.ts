/** Adapts inputs and outputs to Pulumi's special operations: saved update plans, `refresh` and `destroy`. */

import * as pulumi from "@pulumi/pulumi";
import { type Outputs, publicOutputs } from "../common/record";
import { type CommandDecision } from "../conditions/commandDecision";
import { planOutputs } from "../run/outputs";
import { hasTrait, OUTPUT_NAMES, SECRET_OUTPUTS } from "../state/outputs";
import { valueOf } from "./engineRecord";
import { type Planned } from "./inventory";
import { unknownValue } from "./sdk";
import { engineCommand } from "./stackRun";

const isMakingPlan = (): boolean => pulumi.runtime.isDryRun() && engineCommand().usesPlan;

/**
 * The engine's protocol uses this text for an unknown value. It is wrapped in a secret by hand, because the SDK drops
 * the secret flag of an unknown value, and the engine would then reject the real secret as a violation of the plan.
 */
const UNKNOWN_TEXT = pulumi.runtime.unknownValue;

/** Makes the run's results unknown in a preview that saves a plan, because a plan also binds outputs. */
export function outputsForPlan<Given extends object>(outputs: Given): Given {
  if (!isMakingPlan()) return outputs;
  const entries = Object.entries(outputs).map(([key, value]: [string, unknown]) => {
    if (hasTrait(key, "planned")) return [key, value];
    return [
      key,
      pulumi.Output.isInstance(value) ? unknownSecret(value) : pulumi.output(unknownValue()),
    ];
  });
  return Object.fromEntries(entries) as Given;
}

/** Makes a secret's value unknown. An object keeps its keys, because programs read single entries. */
function unknownSecret(secret: pulumi.Output<unknown>): pulumi.Output<unknown> {
  const toUnknown = (value: unknown) =>
    typeof value === "object" && value !== null
      ? Object.fromEntries(Object.keys(value).map((key) => [key, UNKNOWN_TEXT]))
      : UNKNOWN_TEXT;
  return pulumi.secret(valueOf(secret).then(toUnknown));
}

/**
 * Returns a command's input. A saved plan marks the input as unknown in two cases: the decision is tentative
 * until `up` probes the host again, or the input contains an auth key that `up` has yet to create.
 * @param stdin a text, or a secret
 */
export function inputForPlan(
  stdin: pulumi.Input<string>,
  decision: CommandDecision,
): pulumi.Input<string> {
  if (decision.kind !== "needed" || !engineCommand().usesPlan) return stdin;
  const isUnknown = decision.isTentative === true && isMakingPlan();
  if (typeof stdin === "string") return isUnknown ? UNKNOWN_TEXT : stdin;
  // The update rebuilds the secret in the same way, because it must have the same dependencies as the saved plan.
  const text = valueOf(pulumi.output(stdin));
  return pulumi.secret(text.then((known) => (isUnknown ? undefined : known) ?? UNKNOWN_TEXT));
}

/**
 * Returns whether this run's inputs go into the state or a saved plan. If not, they can describe drift in more detail.
 */
export function hasStoredInputs(): boolean {
  return !pulumi.runtime.isDryRun() || engineCommand().usesPlan;
}

/**
 * Returns the outputs of a run that changes nothing, such as a refresh.
 * @param last the outputs of the fleet's last run
 * @param ofStack the stack's outputs, the only place that has the secret ones
 * @param planned gives the addresses before a first run has finished, because programs build on them
 */
export function keptOutputs(last: Outputs, ofStack: Outputs, planned?: Planned): Outputs {
  const { peers, seeds } = planned
    ? planOutputs(planned.plan, planned.inventory, { nodes: {}, entry: null })
    : {};
  const plain: Outputs = { peers, seeds, ...publicOutputs(last) };
  const secrets = Object.keys(SECRET_OUTPUTS).filter((key) => ofStack[key] !== undefined);
  return Object.fromEntries([
    ...OUTPUT_NAMES.filter((key) => plain[key] !== undefined).map((key) => [key, plain[key]]),
    ...secrets.map((key) => [key, pulumi.secret(ofStack[key])]),
  ]);
}
