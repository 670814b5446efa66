/**
 * Runs the `fleet` command in the test's own process, which saves half a second for each call. Tests of signals, of
 * terminals, and of the programs that a command starts need the real process of run.ts.
 */

import { randomUUID } from "node:crypto";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import { text } from "node:stream/consumers";
import pLimit from "p-limit";
import { main } from "../../cli/main";
import { type fleet as fleetProcess, root } from "./run";

/** A command takes over the process's streams and folder, so calls wait for each other. */
const oneAtATime = pLimit(1);

export const fleet: typeof runHere = (...given) => oneAtATime(() => runHere(...given));

async function runHere(
  args: readonly string[],
  input = "",
  cwd = root,
  env: NodeJS.ProcessEnv = {},
): Promise<ReturnType<typeof fleetProcess>> {
  const [stdout, stderr] = [new PassThrough(), new PassThrough()];
  const own = Object.getOwnPropertyDescriptors({
    env: { PATH: process.env["PATH"], NO_COLOR: "1", ...env },
    stdin: new PassThrough().end(),
    stdout,
    stderr,
    exitCode: 0,
  });
  const original = Object.getOwnPropertyDescriptors(process);
  const folder = process.cwd();
  process.chdir(cwd);
  const restoreInput = replaceInput(input);
  Object.defineProperties(process, own);
  try {
    await main([process.execPath, "fleet", ...args]);
    const code = Number(process.exitCode);
    return { code, stdout: await text(stdout.end()), stderr: await text(stderr.end()) };
  } finally {
    for (const key of Object.keys(own)) Object.defineProperty(process, key, original[key] ?? {});
    restoreInput();
    process.chdir(folder);
  }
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
