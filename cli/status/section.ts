/** Tables below the table of hosts in `fleet status`. */

import { renderTable } from "../table";
import { colour } from "../terminal";

/** Scripts find a host's state by the name at the start of a line, so all other rows are indented. */
export const INDENT = "  ";

/** Nothing without rows. */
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

/** Of a table that has the worst first. */
export const SHOWN_ROWS = 20;

/** Empty if all rows are shown. */
export function moreRows(rows: number): string {
  if (rows <= SHOWN_ROWS) return "";
  return `and ${rows - SHOWN_ROWS} more: fleet why HOST, or fleet status --json`;
}
