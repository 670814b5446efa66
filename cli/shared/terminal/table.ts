/** Renders a plain text table. Columns have their natural width, and the last one is wrapped. */

import Table from "cli-table3";
import { columnsOf, divide, pad } from "../../../components/shared/columns";

const GAP = 2;
const NARROWEST_LAST = 20;
const NARROWEST = 8;
const WIDEST = 26;
/** Names up to this width stay on one line, so that they can be copied. */
const WIDEST_NAME = 40;

type Rows = readonly (readonly string[])[];

/** Returns the width that each column needs, by the given measure of a cell. */
function columnWidths(rows: Rows, measure: (cell: string) => number): number[] {
  return Array.from({ length: rows[0]?.length ?? 0 }, (_, column) =>
    Math.min(
      column === 0 ? WIDEST_NAME : WIDEST,
      Math.max(...rows.map((row) => measure(row[column] ?? ""))),
    ),
  );
}

function longestWord(cell: string): number {
  return Math.max(...cell.split(" ").map(columnsOf));
}

/** Returns the total width of all columns except the last. */
function widthOfOthers(widths: readonly number[]): number {
  return widths.slice(0, -1).reduce((sum, each) => sum + each + GAP, 0);
}

/**
 * Folds some columns into the last one, in front of its text, if words would otherwise be divided at this width.
 * @param folded indices of those columns; a cell `-` is left out
 */
export function foldColumns(rows: Rows, folded: readonly number[], width: number): Rows {
  if (widthOfOthers(columnWidths(rows, longestWord)) + NARROWEST_LAST <= width) return rows;
  return rows.map((row, index) => {
    const kept = row.slice(0, -1).filter((_, column) => !folded.includes(column));
    const last = row.at(-1) ?? "";
    if (index === 0) return [...kept, last];
    const moved = folded.map((column) => row[column] ?? "-").filter((cell) => cell !== "-");
    return [...kept, [moved.join(", "), last].filter((text) => text !== "").join("; ")];
  });
}

/**
 * Renders the rows as a table.
 * @param rows of equal length, the header first
 * @param width columns of the terminal; no line is longer
 */
export function renderTable(rows: Rows, width: number): string {
  const columns = rows[0]?.length ?? 0;
  const widths = columnWidths(rows, columnsOf);
  const words = columnWidths(rows, longestWord);
  const others = () => widthOfOthers(widths);
  for (let excess = others() + NARROWEST_LAST - width; excess > 0; excess -= 1) {
    // First takes width from columns that can be wrapped, then from the widest, whose words are divided.
    const slack = widths.slice(0, -1).map((each, column) => each - (words[column] ?? 0));
    const most = Math.max(...slack);
    const widest = Math.max(...widths.slice(0, -1));
    const column = most > 0 ? slack.indexOf(most) : widths.indexOf(widest);
    if (most > 0 || widest > NARROWEST) widths[column] = (widths[column] ?? 0) - 1;
  }
  const used = others();
  const colWidths = widths.map((each) => each + GAP);
  colWidths[columns - 1] = Math.max(NARROWEST_LAST, width - used);
  return rows
    .flatMap((row) => oneLine(row, colWidths) ?? wrapped(row, colWidths))
    .map((line) => line.trimEnd())
    .join("\n");
}

/** Returns the row as one line, or null if a cell has to be wrapped. */
function oneLine(row: readonly string[], colWidths: readonly number[]): string | null {
  const fits = (cell: string, column: number): boolean =>
    !cell.includes("\n") && columnsOf(cell) + GAP <= (colWidths[column] ?? 0);
  return row.every(fits) ? row.map((cell, at) => pad(cell, colWidths[at] ?? 0)).join("") : null;
}

const BORDER = Object.fromEntries(
  [
    ["top", "top-mid", "top-left", "top-right", "bottom", "bottom-mid", "bottom-left"],
    ["bottom-right", "left", "left-mid", "mid", "mid-mid", "right", "right-mid", "middle"],
  ]
    .flat()
    .map((name) => [name, ""]),
);

/** Wraps one row as a table of its own, because the library's time for a table grows with the square of its rows. */
function wrapped(row: readonly string[], colWidths: readonly number[]): string[] {
  const table = new Table({
    chars: BORDER,
    style: { "padding-left": 0, "padding-right": GAP, head: [], border: [], compact: true },
    colWidths: [...colWidths],
    wordWrap: true,
    wrapOnWordBoundary: true,
  });
  // The library would cut a word that is wider than its column.
  const divided = (cell: string, column: number): string =>
    cell.replace(/\S+/g, (word) => [...divide(word, (colWidths[column] ?? 0) - GAP)].join("\n"));
  table.push(row.map(divided));
  return table.toString().split("\n");
}

/** Renders a label followed by words, wrapped to `width`. */
export function renderList(label: string, words: readonly string[], width: number): string {
  const lines = [label];
  for (const word of words.length > 0 ? words : ["none"]) {
    const last = lines.length - 1;
    const line = `${lines[last]}${lines[last] === label ? "" : " "}${word}`;
    if (columnsOf(line) <= width || lines[last]?.trim() === "") lines[last] = line;
    else lines.push(" ".repeat(label.length) + word);
  }
  return lines.join("\n");
}
