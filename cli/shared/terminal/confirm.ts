/** Asks questions on the terminal. */

import { openSync } from "node:fs";
import { createInterface } from "node:readline/promises";
import { ReadStream } from "node:tty";

export function canAsk(input: NodeJS.ReadStream = process.stdin): boolean {
  return input.isTTY && process.stderr.isTTY;
}

/** Opens the terminal for a command whose standard input is data. Returns undefined if there is none. */
export function openTerminal(): ReadStream | undefined {
  if (!process.stderr.isTTY) return undefined;
  try {
    return new ReadStream(openSync("/dev/tty", "r"));
  } catch {
    return undefined;
  }
}

/** Reads a line without showing it. Returns undefined after Ctrl-C, or at the end of the input. */
export async function askPassword(prompt: string): Promise<string | undefined> {
  const lines = createInterface({ input: process.stdin, terminal: process.stdin.isTTY });
  process.stderr.write(prompt);
  try {
    for await (const line of lines) return line;
    return undefined;
  } finally {
    lines.close();
    process.stderr.write("\n");
  }
}

/** Asks the question. Anything but yes counts as no, also Ctrl-C and Ctrl-D. */
export async function confirm(
  question: string,
  input: NodeJS.ReadStream = process.stdin,
): Promise<boolean> {
  using terminal = createInterface({ input, output: process.stderr });
  try {
    return /^y(es)?$/i.test((await terminal.question(`${question} [y/N] `)).trim());
  } catch (error) {
    if ((error as Error).name !== "AbortError") throw error;
    process.stderr.write("\n");
    return false;
  }
}
