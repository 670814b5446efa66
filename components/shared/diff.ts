/** Line diffs: patches for files, and the changed lines of a host's drift. */

import { diffArrays, structuredPatch, type StructuredPatchHunk } from "diff";

/** Replaces the characters `from` to `to` of a text on behalf of a host. */
interface Edit {
  readonly host: string;
  readonly from: number;
  readonly to: number;
  readonly text: string;
}

/** Whole lines of the old text, from offset `from` to `to`, and their replacement. */
interface Section {
  readonly hosts: readonly string[];
  readonly from: number;
  readonly to: number;
  readonly after: string;
}

/**
 * Returns a patch in the format of `git diff`, for `git apply` and pull requests.
 * @returns empty if the texts are equal
 */
export function textDiff(file: string, before: string, after: string): string {
  const lines = hunksOf(before, after, 3).flatMap((hunk) => [header(hunk), ...hunk.lines]);
  if (lines.length === 0) return "";
  const path = file.replace(/^(\.?\/)+/, "");
  return [`--- a/${path}`, `+++ b/${path}`, ...lines, ""].join("\n");
}

/**
 * Returns a patch without context for `patch`, in which each hunk names its hosts.
 * @param edits in the order of the text, without overlaps
 */
export function editDiff(file: string, before: string, edits: readonly Edit[]): string {
  if (edits.length === 0) return "";
  const lines = [`--- ${file}`, `+++ ${file}`];
  let [offset, oldLine, growth] = [0, 0, 0];
  // Each section is compared by itself, so that a line is never matched with an equal line of another host.
  for (const { hosts, from, to, after } of sectionsOf(before, edits)) {
    oldLine += before.slice(offset, from).split("\n").length - 1;
    offset = from;
    const newLine = oldLine + growth;
    for (const hunk of hunksOf(before.slice(from, to), after, 0)) {
      lines.push(`${header(hunk, oldLine, newLine)} ${hosts.join(", ")}`, ...hunk.lines);
      growth += hunk.newLines - hunk.oldLines;
    }
  }
  return lines.join("\n");
}

/** Returns at most `max` lines that differ, as `-is` and `+want`, without context. */
export function lineDiff(is: string, want: string, max = 40): string {
  const lines = diffArrays(is.split("\n"), want.split("\n"))
    .filter(({ added, removed }) => added || removed)
    .flatMap(({ added, value }) => value.map((line) => `${added ? "+" : "-"}${line}`));
  if (lines.length <= max) return lines.join("\n");
  return [...lines.slice(0, max), `… ${lines.length - max} more lines`].join("\n");
}

function hunksOf(before: string, after: string, context: number): StructuredPatchHunk[] {
  return structuredPatch("", "", before, after, "", "", { context }).hunks;
}

/** Returns a hunk's `@@` line. The offsets are the numbers of lines in front of the compared texts. */
function header(hunk: StructuredPatchHunk, oldOffset = 0, newOffset = 0): string {
  // An empty range is named by the line above it.
  const range = (start: number, count: number): string =>
    `${count === 0 ? start - 1 : start},${count}`;
  const oldRange = range(oldOffset + hunk.oldStart, hunk.oldLines);
  return `@@ -${oldRange} +${range(newOffset + hunk.newStart, hunk.newLines)} @@`;
}

/** Extends edits to whole lines. Edits of the same line become one section. */
function sectionsOf(before: string, edits: readonly Edit[]): Section[] {
  const sections: Section[] = [];
  for (const { host, from, to, text } of edits) {
    const start = before.lastIndexOf("\n", from - 1) + 1;
    // An edit that inserts or removes whole lines leaves the next one unchanged.
    const isWhole = from === start && (to === from ? text.endsWith("\n") : before[to - 1] === "\n");
    const newline = before.indexOf("\n", to);
    const end = isWhole ? to : newline < 0 ? before.length : newline + 1;
    const last = sections.at(-1);
    if (last && start < last.to) {
      const kept = last.after.slice(0, last.after.length - (last.to - from));
      const after = kept + text + before.slice(to, end);
      sections[sections.length - 1] = { ...last, hosts: [...last.hosts, host], to: end, after };
    } else {
      const after = before.slice(start, from) + text + before.slice(to, end);
      sections.push({ hosts: [host], from: start, to: end, after });
    }
  }
  return sections;
}
