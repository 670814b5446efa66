/**
 * Runs the `fleet` command in the test's own process, which saves half a second for each call. Tests of signals, of
 * terminals, and of programs that inherit the streams or call a server of the test need the real process of run.ts.
 */

import { randomUUID } from "node:crypto";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import { text } from "node:stream/consumers";
import { runInThisContext } from "node:vm";
import pLimit from "p-limit";
import { main } from "../../cli/main";
import { type fleet as fleetProcess, root } from "./run";

/** A command takes over the process's streams and folder, so calls wait for each other. */
const oneAtATime = pLimit(1);

/** jest gives a test a copy of the variables, but `os.homedir` and child processes use these. */
const realVariables = runInThisContext("process.env") as NodeJS.ProcessEnv;

export const fleet: typeof runHere = (...given) => oneAtATime(() => runHere(...given));

/** Runs a command while the one that has called this waits, as from a second terminal. */
export const fleetMeanwhile: typeof runHere = runHere;

async function runHere(
  args: readonly string[],
  input = "",
  cwd = root,
  env: NodeJS.ProcessEnv = {},
): Promise<ReturnType<typeof fleetProcess>> {
  const [stdout, stderr] = [new PassThrough(), new PassThrough()];
  const folder = process.cwd();
  process.chdir(cwd);
  const restoreVariables = replaceVariables({ PATH: process.env["PATH"], NO_COLOR: "1", ...env });
  const own = Object.getOwnPropertyDescriptors({
    env: realVariables,
    stdin: new PassThrough().end(),
    stdout,
    stderr,
    exitCode: 0,
  });
  const original = Object.getOwnPropertyDescriptors(process);
  const restoreInput = replaceInput(input);
  Object.defineProperties(process, own);
  try {
    await main([process.execPath, "fleet", ...args]);
    const code = Number(process.exitCode);
    return { code, stdout: await text(stdout.end()), stderr: await text(stderr.end()) };
  } finally {
    for (const key of Object.keys(own)) Object.defineProperty(process, key, original[key] ?? {});
    restoreInput();
    restoreVariables();
    process.chdir(folder);
  }
}

/** Returns the function that ends the replacement. */
function replaceVariables(variables: NodeJS.ProcessEnv): () => void {
  const before = { ...realVariables };
  for (const name of Object.keys(before)) delete realVariables[name];
  for (const [name, value] of Object.entries(variables))
    if (value !== undefined) realVariables[name] = value;
  return () => void replaceVariables(before);
}

/** Commands read their input from descriptor 0. Returns the function that ends the replacement. */
function replaceInput(input: string): () => void {
  const { readFileSync, readSync } = fs;
  const file = join(tmpdir(), `input-${randomUUID()}`);
  fs.writeFileSync(file, input);
  const descriptor = fs.openSync(file, "r");
  fs.rmSync(file);
  const redirected =
    (read: (...words: never[]) => unknown) =>
    (from: unknown, ...rest: unknown[]): unknown =>
      Reflect.apply(read, fs, [from === 0 ? descriptor : from, ...rest]);
  Object.assign(fs, { readFileSync: redirected(readFileSync), readSync: redirected(readSync) });
  return () => {
    Object.assign(fs, { readFileSync, readSync });
    fs.closeSync(descriptor);
  };
}
