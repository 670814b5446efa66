/**
 * Escapes hosts' texts for Markdown on GitHub and GitLab, where they must cause no mention, reference, link or command.
 */

import { clean, singleLine } from "./untrusted";

/** Matches texts whose characters mean nothing in running text, or nothing after a backslash. */
const PLAIN = /^[\p{L}\p{N} ,.;:()'"/=+?%\u2192\u2026\\|<>_-]*$/u;
/**
 * Matches what is active even in such a text: addresses, `GH-12`, `:emoji:`, GitLab's `%milestone`, `group>` and quick
 * actions.
 */
const ACTIVE = /:\/\/|www\.|GH-\d|:[a-z+-][\w+-]*:|%[\w"]|\/[\w.-]+>|^\//i;
/** Matches what would begin a list or a rule, and runs of spaces, of which running text keeps only one. */
const LAYOUT = /^(?:[-+]|\d+[.)])(?: |$)|^[-= ]+$| {2}/;

/** Returns a text as one line: escaped if that makes it harmless, and otherwise as a code span. */
export function inline(given: string, isInTable = false): string {
  const text = singleLine(given).trim();
  if (PLAIN.test(text) && !ACTIVE.test(text) && !LAYOUT.test(text))
    return text.replace(/[\\|<>_]/g, "\\$&");
  // `|` ends a cell even inside a code span. Renderers differ on a backslash before its escape.
  const code = isInTable ? text.replaceAll("\\|", "\\ |").replaceAll("|", "\\|") : text;
  const ticks = longerTicks(text, 1);
  const space = ticks.length > 1 ? " " : "";
  return `${ticks}${space}${code}${space}${ticks}`;
}

export const cell = (text: string): string => inline(text, true);

/**
 * Lines that would mean something in the first column are indented, because GitLab looks for quick actions, and we for
 * our hidden lines, without parsing Markdown. Long runs of backticks are cut, since the fence has to be longer.
 */
export function harmlessLines(text: string): string {
  return clean(text)
    .replace(/^(?=\/|```|<!--)/gm, " ")
    .replace(/`{21,}/g, "`".repeat(20));
}

export function fenced(given: string, language = "text"): string[] {
  const text = harmlessLines(given);
  const fence = longerTicks(text, 3);
  return [`${fence}${language}`, text, fence];
}

function longerTicks(text: string, fewest: number): string {
  const runs = text.match(/`+/g) ?? [];
  return "`".repeat(runs.reduce((most, run) => Math.max(most, run.length + 1), fewest));
}
