/** Reads a command of the team. No shell runs it, so what only a shell understands is refused. Pure. */

import * as z from "zod";
import { expectedValue } from "../../../../hosts/variables";

const TOKEN = /'([^']*)'|"((?:[^"\\]|\\.)*)"|\\(.)|([^\s'"\\]+)|(\s+)|(.)/gs;
const SHELL_SYNTAX = /[|&;<>()$`*?]|^[~#]/;

const COMMAND = "a command as text, or as a list of its words";
const WITHOUT_SHELL = 'a command without shell syntax (for a shell, write [sh, -c, "…"])';

/** Returns the words, split and unquoted as by sh, or else what was expected. */
export function splitCommand(text: string): { words: string[] } | { expected: string } {
  const words: string[] = [];
  let word: string | undefined;
  for (const [, single, double, escaped, bare, blank, stray] of `${text.trim()} `.matchAll(TOKEN)) {
    if (stray !== undefined) return { expected: "a command whose quotes are closed" };
    const isExpanded = /[$`]/.test(double?.replace(/\\./gs, "") ?? "");
    if (isExpanded || SHELL_SYNTAX.test(bare ?? "") || blank?.includes("\n"))
      return { expected: WITHOUT_SHELL };
    if (blank === undefined) {
      const piece = single ?? double?.replace(/\\(["\\$`])/g, "$1") ?? escaped ?? bare ?? "";
      word = (word ?? "") + piece;
    } else if (word !== undefined) {
      words.push(word);
      word = undefined;
    }
  }
  return word === undefined ? { words } : { expected: "a command that does not end with \\" };
}

export const command = z.unknown().transform((given, context): readonly string[] => {
  const fail = (expected: string): never => {
    context.addIssue(expected);
    return z.NEVER;
  };
  const split = typeof given === "string" ? splitCommand(given) : { words: given };
  if ("expected" in split) return fail(split.expected);
  const { words } = split;
  if (!Array.isArray(words) || words.some((word) => expectedValue(word) !== undefined))
    return fail(COMMAND);
  const [program = "", ...rest] = words.map(String);
  if (program === "") return fail(COMMAND);
  if (/^\w+=/.test(program)) return fail("a program first (variables belong in env)");
  return [program, ...rest];
});
