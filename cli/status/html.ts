/** Renders the building blocks of the status page. Arguments and results are HTML, except for the argument of `time`. */

import { minute } from "../../components/fleet/report/text";
import { escapeHtml } from "../../components/shared/html";

export interface Column<Row> {
  readonly title: string;
  readonly cell: (row: Row) => string;
  /** On a phone `short` (never wrapped on a desk) takes half a line, `gauge` a third and `text` all of it. A `below` cell has a row of its own. */
  readonly kind?: "short" | "gauge" | "text" | "below";
  /** On a phone, which shows no header, its cells are clear without the title. */
  readonly isObvious?: true;
}

/** Renders a table, without the columns that have no content. */
export function table<Row>(columns: readonly Column<Row>[], rows: readonly Row[]): string {
  const below = columns.filter(({ kind }) => kind === "below");
  const filled = columns
    .filter(({ kind }) => kind !== "below")
    .map((column) => ({ ...column, cells: rows.map(column.cell) }))
    .filter(({ cells }) => cells.some((cell) => cell !== ""));
  const head = filled.map(({ title }) => `<th scope="col">${title}</th>`).join("");
  const body = rows.map((one, index) => {
    const row = filled.map(({ title, kind, isObvious, cells }) => {
      const attributes = `${kind ? ` class="${kind}"` : ""}${isObvious ? "" : ` data-label="${title}"`}`;
      return `<td${attributes}>${cells[index] ?? ""}</td>`;
    });
    const texts = below.map(({ cell }) => cell(one)).filter((html) => html !== "");
    const more = texts.map(
      (html) => `<tr class="below"><td class="text" colspan="${filled.length}">${html}</td></tr>`,
    );
    return `<tr>${row.join("")}</tr>${more.join("")}`;
  });
  return `<table>\n<thead><tr>${head}</tr></thead>\n<tbody>\n${body.join("\n")}\n</tbody>\n</table>`;
}

export function small(html: string): string {
  return html === "" ? "" : `<small>${html}</small>`;
}

export const time = (iso: string): string =>
  `<time datetime="${escapeHtml(iso)}">${escapeHtml(minute(iso))}</time>`;
