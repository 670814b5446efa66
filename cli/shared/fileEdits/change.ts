/**
 * Applies changes to a YAML text. The commands edit the text in place, because printing the parsed document again would
 * move the user's comments and change the indentation.
 */

import { isRecord } from "../../../components/shared/pulumiFiles/projectFile";

/** Replaces the characters from `from` up to `to` with `text`. */
export interface TextEdit {
  readonly from: number;
  readonly to: number;
  readonly text: string;
}

/** Applies changes whose offsets all refer to `text`. Of two insertions at one place, the later one stands first. */
export function applyChanges(text: string, changes: readonly TextEdit[]): string {
  const parts: string[] = [];
  let end = text.length;
  for (const change of changes.toSorted((a, b) => b.from - a.from)) {
    parts.push(text.slice(change.to, end), change.text);
    end = change.from;
  }
  return text.slice(0, end) + parts.reverse().join("");
}

/** Returns the values that a text must have after `value` was set at the path. Callers check their edits with it. */
export function withValue(
  values: unknown,
  [key, ...rest]: readonly string[],
  value: unknown,
): unknown {
  if (key === undefined) return value;
  const own = isRecord(values) ? values : {};
  return { ...own, [key]: withValue(own[key], rest, value) };
}

/** Returns CRLF if any line of the text ends with it, and LF otherwise. */
export function eolOf(text: string): string {
  return text.includes("\r\n") ? "\r\n" : "\n";
}

/** Returns the ending of the line whose line feed is at the offset `newline`. */
export function eolAt(text: string, newline: number): string {
  return text[newline - 1] === "\r" ? "\r\n" : "\n";
}
