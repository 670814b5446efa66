/** Measures, cuts and wraps text by the columns that it takes on a terminal. Pure. */

import type * as StringWidth from "string-width";

const ASCII = /^[ -~]*$/;
const COLOUR = /(\u001b\[[0-9;]*m)/;
const NARROWEST = 8;

/** The width of text whose screen is not known, as in Pulumi's log. */
export const LOG_WIDTH = 96;

/** Returns the columns that a line takes: two for a wide character, and none for a colour code. */
export function columnsOf(line: string): number {
  if (ASCII.test(line)) return line.length;
  // eslint-disable-next-line @typescript-eslint/no-require-imports -- loading it takes a tenth of a short command's time
  return (require("string-width") as typeof StringWidth).default(line);
}

/** Fills a line with spaces up to `width` columns. */
export function pad(line: string, width: number): string {
  return line + " ".repeat(Math.max(0, width - columnsOf(line)));
}

/** Cuts a line to at most `width` columns, and marks the cut with `…`. */
export function clip(line: string, width: number): string {
  if (columnsOf(line) <= width) return line;
  const [start = ""] = divide(line, width - 1);
  return `${start}…`;
}

/** Cuts a quoted text or a path to at most `width` columns in its middle, because its end often has the cause. */
export function clipMiddle(line: string, width: number): string {
  if (columnsOf(line) <= width) return line;
  const start = clip(line, Math.ceil(width / 2));
  let end = "";
  for (const unit of [...unitsOf(line)].reverse()) {
    if (columnsOf(start + unit + end) > width) break;
    end = unit + end;
  }
  return start + end;
}

/** Yields a line in pieces of at most `width` columns. It divides no character and no colour code. */
export function* divide(line: string, width: number): Generator<string> {
  let piece = "";
  let used = 0;
  for (const unit of columnsOf(line) <= width ? [line] : unitsOf(line)) {
    const columns = columnsOf(unit);
    if (used > 0 && used + columns > width) {
      yield piece;
      [piece, used] = ["", 0];
    }
    piece += unit;
    used += columns;
  }
  yield piece;
}

/** Yields the colour codes, and the characters as a reader sees them: a letter with its accents, or a whole emoji. */
function* unitsOf(line: string): Generator<string> {
  for (const part of line.split(COLOUR)) {
    if (COLOUR.test(part)) yield part;
    else if (ASCII.test(part)) yield* part;
    else for (const { segment } of new Intl.Segmenter().segment(part)) yield segment;
  }
}

/**
 * Wraps a text into lines of at most `width` columns. A longer word is divided, and spaces within a line stay.
 * @param first begins the first line
 * @param rest begins the other lines
 */
export function wrap(text: string, width: number, first: string, rest: string): string[] {
  const lines: string[] = [];
  const room = Math.max(NARROWEST, width - Math.max(columnsOf(first), columnsOf(rest)));
  let line: string | undefined;
  for (const [, space = "", word = ""] of text.trimEnd().matchAll(/([ \t\r\n]*)([^ \t\r\n]+)/g)) {
    const gap = /^ +$/.test(space) ? space : " ";
    for (const piece of divide(word, room)) {
      if (line === undefined) line = first + piece;
      else if (piece === word && columnsOf(line + gap + word) <= width) line += gap + word;
      else {
        lines.push(line);
        line = rest + piece;
      }
    }
  }
  return [...lines, line ?? first];
}
