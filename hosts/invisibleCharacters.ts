/** Finds the invisible character that causes a syntax error, as in a text that was pasted from a web page. */

import { parseDocument } from "yaml";
import { type SyntaxHint, isContent } from "./bracketErrors";

const INVISIBLE = /(?! )[\p{Z}\p{Cf}]/gu;
const SPACE = /\p{Z}/u;
const NAMES: Readonly<Record<string, string>> = {
  "\u00a0": "a no-break space",
  "\u00ad": "a soft hyphen",
  "\u200b": "a zero-width space",
  "\ufeff": "a byte order mark",
};

/** Each suspect line costs another parse. The search parses about this many characters at most. */
const PARSE_BUDGET = 500_000;

/** Names the first invisible character of a line, outside its quotes and its comment. */
export function invisibleIn(line: string): SyntaxHint | undefined {
  const plain = line.replace(/(["']).*?\1/g, "").replace(/(^| )#.*/, "");
  const [found] = plain.match(INVISIBLE) ?? [];
  if (found === undefined) return undefined;
  const code = found.codePointAt(0)?.toString(16).toUpperCase().padStart(4, "0");
  const isSpace = SPACE.test(found);
  const name = NAMES[found] ?? (isSpace ? "a special space" : "an invisible character");
  return {
    message: `there is ${name} here (U+${code}), which YAML reads as text`,
    hint: isSpace ? "replace it with an ordinary space" : "delete it",
  };
}

/**
 * The parser may stop many lines after such a character, or just before it. So this corrects suspect lines, from the error
 * upwards, until the parser gets further. That leaves harmless characters in values unblamed.
 * @param at the index of the line at which the parser has stopped
 */
export function invisibleCause(lines: readonly string[], at: number): SyntaxHint | undefined {
  const next = lines.findIndex((text, index) => index > at && isContent(text));
  const corrected = [...lines];
  let budget = PARSE_BUDGET;
  for (let line = Math.max(at, next); line >= 0; line -= 1) {
    const original = lines[line] ?? "";
    const advice = invisibleIn(original);
    if (!advice) continue;
    corrected[line] = original.replace(INVISIBLE, (found) => (SPACE.test(found) ? " " : ""));
    const text = corrected.join("\n");
    budget -= text.length;
    if (budget < 0) return undefined;
    const end = corrected.slice(0, at + 1).join("\n").length;
    const { errors } = parseDocument(text, { uniqueKeys: false, prettyErrors: false });
    if (errors.every(({ pos }) => pos[0] > end)) return { ...advice, line };
  }
  return undefined;
}
