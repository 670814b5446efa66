/** Renders the building blocks of the status page. Results are HTML, and so are arguments, unless they are called text or names. */

import { hash } from "node:crypto";
import { minute } from "../../components/fleet/report/text";
import { isCut } from "../../components/shared/hostList";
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
export function table<Row>(
  columns: readonly Column<Row>[],
  rows: readonly Row[],
  rowId?: (row: Row) => string,
): string {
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
    return `<tr${rowId ? ` id="${rowId(one)}"` : ""}>${row.join("")}</tr>${more.join("")}`;
  });
  return `<table>\n<thead><tr>${head}</tr></thead>\n<tbody>\n${body.join("\n")}\n</tbody>\n</table>`;
}

/** Returns an ID that stays the same in the next page of `--watch`, whatever characters the text has. */
export const idOf = (kind: string, text: string): string =>
  `${kind}-${hash("sha256", text).slice(0, 12)}`;

/** The ID of the table of hosts, which has every host's details. */
export const HOSTS_ID = "hosts";

/** Renders something that the reader can open. The page's script finds it by its ID after a reload. */
export const fold = (id: string, summary: string, html: string): string =>
  `<details id="${id}"><summary>${summary}</summary>${html}</details>`;

/** Matches the words with which `hostList` and `alike` leave hosts out. */
const LEFT_OUT = /\band \d+ more\b|\bsimilar on the others\b/g;

/** Escapes a text, and links its words for hosts that are left out to the element that has them. */
export const linked = (text: string, target = HOSTS_ID): string =>
  escapeHtml(text).replace(LEFT_OUT, `<a href="#${target}">$&</a>`);

/** Renders a link to a host's row. */
export const hostLink = (name: string, text = name): string =>
  `<a href="#${idOf("host", name)}">${escapeHtml(text)}</a>`;

const SHOWN_HOSTS = 3;

/** Renders the first names, with the others in a fold. */
export function foldedNames(id: string, names: readonly string[], render = escapeHtml): string {
  const list = (some: readonly string[]): string => some.map((name) => render(name)).join(", ");
  if (!isCut(names, SHOWN_HOSTS)) return list(names);
  const rest = names.slice(SHOWN_HOSTS);
  return `${list(names.slice(0, SHOWN_HOSTS))} ${fold(id, `and ${rest.length} more`, list(rest))}`;
}

/** Renders a list, whose items after the first few are folded. */
export function foldedList(
  id: string,
  kind: string,
  items: readonly string[],
  shown: number,
): string {
  const list = (some: readonly string[]): string =>
    `<ul class="${kind}">${some.map((item) => `<li>${item}</li>`).join("")}</ul>`;
  const rest = items.slice(shown);
  const folded = rest.length === 0 ? "" : fold(id, `and ${rest.length} more`, list(rest));
  return items.length === 0 ? "" : list(items.slice(0, shown)) + folded;
}

export function small(html: string): string {
  return html === "" ? "" : `<small>${html}</small>`;
}

export const time = (iso: string): string =>
  `<time datetime="${escapeHtml(iso)}">${escapeHtml(minute(iso))}</time>`;
