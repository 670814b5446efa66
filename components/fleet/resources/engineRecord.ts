/** Reads the values of Pulumi outputs, and finds out whether the engine has recorded a command. */

import * as pulumi from "@pulumi/pulumi";
import { MAX_COMMAND_MS } from "../../host/connector";
import { internalsOf } from "./sdk";
import { stepsIfAny } from "./steps";

/** This time limit for the engine's answer is longer than the providers' API timeout of one minute. */
const MAX_ANSWER_MS = 120_000;
const TICK_MS = 1000;

/**
 * Waits for an answer from the engine. The clock stops while hosts' commands run, because they may occupy all of the
 * engine's parallel slots.
 * @returns undefined if it did not come in time
 */
async function answerOf<T>(answer: Promise<T>, milliseconds: number): Promise<T | undefined> {
  let timer: NodeJS.Timeout | undefined;
  const deadline = new Promise<undefined>((resolve) => {
    const tick = Math.min(TICK_MS, milliseconds);
    let left = milliseconds;
    timer = setInterval(() => {
      if (!stepsIfAny()?.isBusy && (left -= tick) <= 0) resolve(undefined);
    }, tick);
  });
  return Promise.race([answer, deadline]).finally(() => clearInterval(timer));
}

/**
 * Returns the value of an output, also of a secret one. Returns undefined if the value is unknown (in a preview), was
 * lost with its resource, or did not come in time.
 */
export function valueOf<T>(
  output: pulumi.Output<T>,
  milliseconds = MAX_ANSWER_MS,
): Promise<T | undefined> {
  const inner = internalsOf(pulumi.unsecret(output));
  const known = inner.isKnown.then((isKnown) => (isKnown ? inner.promise() : undefined));
  return answerOf(known, milliseconds);
}

/** These outputs of a command show whether the engine has recorded it. */
export interface CommandOutputs {
  readonly stdin: pulumi.Output<string | undefined>;
  readonly stdout: pulumi.Output<string | undefined>;
}

/** Says what the engine did with a command. */
export type EngineRecord =
  | { readonly kind: "recorded"; readonly stdout: string }
  | { readonly kind: "left out" }
  /** Its step has failed, or that of a resource which it depends on. */
  | { readonly kind: "failed" };

/**
 * Waits until the engine has recorded a command, left it out because of `--target`, or failed it.
 * @param wantedStdin the command's `stdin` in this run
 */
export async function recordOf(
  { stdin, stdout }: CommandOutputs,
  wantedStdin: pulumi.Input<string>,
): Promise<EngineRecord> {
  // `apply` would never settle after a failed step, and the engine would delete the resources not yet registered.
  const isKnown = await answerOf(internalsOf(stdout).isKnown, MAX_COMMAND_MS);
  const isPreview = pulumi.runtime.isDryRun();
  if (!isKnown && !isPreview) return { kind: "failed" };
  const outputs = [stdout, stdin, pulumi.output(wantedStdin)].map((output) => valueOf(output));
  const [recordedStdout, recordedStdin, expectedStdin] = await Promise.all(outputs);
  // The output of an excluded new command is known to be empty, and the SDK fills in its inputs.
  const isLeftOut =
    (recordedStdout === undefined && !isPreview) ||
    recordedStdin === undefined ||
    recordedStdin !== expectedStdin;
  return isLeftOut ? { kind: "left out" } : { kind: "recorded", stdout: recordedStdout ?? "" };
}
