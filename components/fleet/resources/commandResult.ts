/** How a command ended, so that the program can decide what to register next. */

import * as pulumi from "@pulumi/pulumi";
import { MAX_COMMAND_MS, type PhaseResult } from "../../host/runPhase";
import { internalsOf } from "./sdk";

export type CommandResult =
  /** Nothing was run: there was no work, it has to wait, the command before it was lost, or this is a preview. */
  | { readonly kind: "not run" }
  /** `--target` excluded the command, so its outputs are missing or those of an earlier run. */
  | { readonly kind: "left out" }
  | PhaseResult;

/** More than the API timeout of the providers (a minute). */
const MAX_ANSWER_MS = 120_000;

/**
 * The value of an output, without its secret mark; undefined if it is unknown (in a preview), was lost with its
 * resource, or did not come in time.
 */
export async function valueOf<T>(
  output: pulumi.Output<T>,
  milliseconds = MAX_ANSWER_MS,
): Promise<T | undefined> {
  const inner = internalsOf(pulumi.unsecret(output));
  let timer: NodeJS.Timeout | undefined;
  const deadline = new Promise<undefined>((resolve) => {
    timer = setTimeout(() => resolve(undefined), milliseconds);
  });
  const known = inner.isKnown.then((isKnown) => (isKnown ? inner.promise() : undefined));
  const value = await Promise.race([known, deadline]);
  clearTimeout(timer);
  return value;
}

/** Outputs of a command that show whether the engine has recorded it. */
export interface CommandOutputs {
  readonly stdin: pulumi.Output<string | undefined>;
  readonly stdout: pulumi.Output<string | undefined>;
}

/**
 * Waits until the engine has recorded a command, which it does only within `--target`, its plan and the policy packs.
 * @param asked the command's `stdin` in this run
 * @returns that input if the command may run; else how it ended
 */
export async function acceptedInput(
  { stdin, stdout }: CommandOutputs,
  asked: pulumi.Input<string>,
): Promise<string | CommandResult> {
  // The output of an excluded new command is known to be empty; that of a refused command is unknown.
  const text = await valueOf(
    stdout.apply((said) => said ?? null),
    MAX_COMMAND_MS,
  );
  if (text === undefined) return { kind: "lost", why: "the engine did not accept the command" };
  const inputs = [stdin, pulumi.output(asked)].map((input) => valueOf(input, MAX_COMMAND_MS));
  const [given, expected] = await Promise.all(inputs);
  return text === null || given === undefined || given !== expected ? { kind: "left out" } : given;
}
