/** How a command ended, so that the program can decide what to register next. */

import * as pulumi from "@pulumi/pulumi";
import { type Work } from "../../fleet/work";
import { parseVerdict, type Verdict } from "../verdict";

export type Ending =
  /** Nothing was run: there was no work, it has to wait, or this is a preview. */
  | { readonly kind: "not run" }
  /** `--target` excluded the command, so its outputs are missing or those of an earlier run. */
  | { readonly kind: "left out" }
  | { readonly kind: "verdict"; readonly verdict: Verdict }
  /** The connection was lost, or the answer cannot be read. */
  | { readonly kind: "lost"; readonly why: string };

/** A little more than the host's own limit (`timeout 900`) plus the dials. */
const LONGEST_COMMAND_MS = 1_000_000;

/** More than the API timeout of the providers (a minute). */
const LONGEST_ANSWER_MS = 120_000;

/**
 * The value of an output, without its secret mark; undefined if it is unknown (in a preview), was lost with its
 * resource, or did not come in time. An output of a failed resource never settles; `isKnown` does.
 */
export async function valueOf<T>(
  output: pulumi.Output<T>,
  milliseconds = LONGEST_ANSWER_MS,
): Promise<T | undefined> {
  const inner = pulumi.unsecret(output) as unknown as {
    promise(): Promise<T | undefined>;
    isKnown: Promise<boolean>;
  };
  let timer: NodeJS.Timeout | undefined;
  const deadline = new Promise<undefined>((resolve) => {
    timer = setTimeout(() => resolve(undefined), milliseconds);
  });
  const known = inner.isKnown.then((isKnown) => (isKnown ? inner.promise() : undefined));
  const value = await Promise.race([known, deadline]);
  clearTimeout(timer);
  return value;
}

/** Outputs of a command that show whether it ran, and with which result. */
export interface CommandOutputs {
  readonly stdin: pulumi.Output<string | undefined>;
  readonly stdout: pulumi.Output<string | undefined>;
}

/**
 * An output of a failed command never settles, so awaiting it would end the program before other hosts are registered.
 * `isKnown` settles in that case too, and a time limit covers everything else.
 * @param asked the command's `stdin` in this run
 */
export async function endingOf(
  { stdin, stdout }: CommandOutputs,
  asked: pulumi.Input<string>,
  work: Work,
): Promise<Ending> {
  if (work.kind !== "needed" || pulumi.runtime.isDryRun()) return { kind: "not run" };
  // The output of an excluded new command is known to be empty; that of a lost command is unknown.
  const text = await valueOf(
    stdout.apply((said) => said ?? null),
    LONGEST_COMMAND_MS,
  );
  if (text === undefined) return { kind: "lost", why: "the command did not finish" };
  const inputs = [stdin, pulumi.output(asked)].map((input) => valueOf(input, LONGEST_COMMAND_MS));
  const [given, expected] = await Promise.all(inputs);
  if (text === null || given !== expected) return { kind: "left out" };
  const parsed = parseVerdict(text);
  return parsed.ok
    ? { kind: "verdict", verdict: parsed.value }
    : { kind: "lost", why: parsed.error };
}
