/** Finds what the sh of macOS, which is bash 3.2, cannot parse. */

import { spawnSync } from "node:child_process";
import { applesShell } from "../lab/mac/files";

const NEWER_SYNTAX = /;;?&|\|&|&>>|[<>]\(|\$\{\w+(\^|,|@[A-Z])|\s\{\w+\}[<>]/g;

/**
 * Returns the index of the character that ends a quotation or a parenthesis, or -1. Like bash 3.2, it only pairs
 * characters, and knows nothing of `case` or here-documents.
 */
function endOf(text: string, start: number, closing: string): number {
  for (let at = start; at < text.length; at += 1) {
    const one = text.charAt(at);
    if (one === closing) return at;
    if (closing === "'") continue;
    if (one === "\\") at += 1;
    else if (one === "(" && (closing === ")" || text[at - 1] === "$"))
      at = endOf(text, at + 1, ")");
    else if (closing === ")" && `"'`.includes(one)) at = endOf(text, at + 1, one);
    if (at < 0) break;
  }
  return -1;
}

/** Returns the parts of a text that bash 3.2 is known to refuse, also inside the quotes of an `sh -c`. */
export function knownMistakes(text: string): string[] {
  const cutShort = [...text.matchAll(/\$\(/g)].flatMap(({ index }) => {
    const end = endOf(text, index + 2, ")");
    const body = text.slice(index, end < 0 ? undefined : end + 1);
    const isWhole = body.split(/\bcase\s.*?\sin\s/).length === body.split(/\besac\b/).length;
    return end >= 0 && isWhole ? [] : [body];
  });
  return [...cutShort, ...(text.match(NEWER_SYNTAX) ?? [])];
}

/** Returns the known mistakes, and the errors of bash 3.2 if `SH32` names one, or else of this machine's sh. */
export function mistakesIn(text: string): string[] {
  const inner = /^exec sh -c '([^']*)'/.exec(text)?.[1] ?? "";
  const { status, stderr } = spawnSync(applesShell() ?? "sh", ["-n", "-c", `${text}\n${inner}`]);
  return [...knownMistakes(text), ...(status === 0 ? [] : [String(stderr)])];
}
