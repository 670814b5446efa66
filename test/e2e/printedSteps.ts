/** Lets a test follow the commands that the product prints, and edit the team's files between them. */

import { readFileSync, writeFileSync } from "node:fs";
import { parseDocument } from "yaml";
import { type Reader } from "./reader";

export function editYaml(file: string, path: readonly string[], value: unknown): void {
  const document = parseDocument(readFileSync(file, "utf8"));
  document.setIn(path, value);
  writeFileSync(file, document.toString({ lineWidth: 0 }));
}

export const flat = (text: string): string => text.replace(/\s+/g, " ");

const OF_TAKEOVER =
  /\b(take over|allow the takeover|turn on the forwarders|give the daemons' files)/i;

/** Returns the commands with which a takeover goes on: those that `fleet init` lists, or that of its step in the last recap. */
export function takeoverCommands(said: string): string[] {
  const ending = said.split(/^Next:$/m).at(-1) ?? "";
  const step = ending
    .split(/^ +\d+\. /m)
    .slice(1)
    .find((one) => OF_TAKEOVER.test(flat(one)));
  if (step !== undefined) return /^ {7}((?:npx|pulumi) .*)/m.exec(step)?.slice(1) ?? [];
  const block = [...said.matchAll(/:\n((?: {2}(?:npx|pulumi) .*\n)+)/g)].at(-1)?.[1];
  return /^ +1\. /m.test(ending) ? [] : (block?.trim().split(/\n +/) ?? []);
}

export function transcriptOf(reader: () => Reader) {
  /** All output so far. */
  let said = "";

  async function run(line: string): Promise<string> {
    const { code, stdout, stderr } = await reader().run(line);
    said += stdout + stderr;
    if (code !== 0) throw new Error(`${line}: ${code}\n${stdout}\n${stderr}`);
    return flat(stdout + stderr);
  }

  /** Returns the commands that were last printed after these words. */
  function printed(words: string, count: number): string[] {
    expect(flat(said)).toContain(words);
    const rest = flat(said).split(words).at(-1) ?? "";
    return [...rest.matchAll(/`(.*?)`/g)].slice(0, count).map(([, command = ""]) => command);
  }

  return { run, printed, nextSteps: () => takeoverCommands(said) };
}
