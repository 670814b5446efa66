/** Lays out the lines and tables below the table of hosts in `fleet status`. */

import { renderTable } from "../shared/terminal/table";
import { colour } from "../shared/terminal/terminal";

/** Scripts find a host's state by the name at the start of a line, so all other rows are indented. */
export const INDENT = "  ";

const LABEL_WIDTH = 9;

/** Wraps the texts, beside a label that is as wide as those of the other sections. */
export function labelled(label: string, texts: readonly string[], width: number): string[] {
  const lines = texts.flatMap((text) => renderTable([[text]], width - LABEL_WIDTH).split("\n"));
  return lines.map((line, index) => (index === 0 ? label : "").padEnd(LABEL_WIDTH) + line);
}

/** Renders an indented table, or nothing if it has no rows. */
export function indentedTable(
  columns: readonly string[],
  rows: readonly (readonly string[])[],
  width: number,
): string[] {
  if (rows.length === 0) return [];
  const header = columns.map((text) => colour.bold(text));
  const table = renderTable([header, ...rows], width - INDENT.length);
  return table.split("\n").map((line) => INDENT + line);
}

/** The short form lists at most this many problems, and the page this many notes. */
export const SHOWN_CONCERNS = 8;

/** A table shows at most this many rows. It has the worst first. */
export const SHOWN_ROWS = 20;

/** Says how many rows are left out, or returns an empty text if all are shown. */
export function moreRows(rows: number): string {
  if (rows <= SHOWN_ROWS) return "";
  return `and ${rows - SHOWN_ROWS} more: npx fleet why HOST, or npx fleet status --json`;
}
