/** Reads the paging data of machine lists, and finds signs of missing pages. Pure. */

import { at, textAt } from "./instance";

type Path = readonly string[];

// Every list is searched for all of these, so that a provider that starts paging is noticed.
const NEXT: readonly Path[] = [
  ["next_token"], // Vast.ai
  ["pagination", "nextCursor"], // RunPod
  ["nextCursor"],
  ["meta", "links", "next"], // Vultr
  ["meta", "pagination", "next_page"], // Hetzner
  ["NextToken"], // AWS
  ["next_page_token"], // Nebius
  ["nextPageToken"],
  ["page_token"],
];
const HAS_MORE: readonly Path[] = [["pagination", "hasNextPage"], ["hasNextPage"], ["has_more"]];
const TOTAL: readonly Path[] = [
  ["total_instances"],
  ["meta", "total"],
  ["meta", "pagination", "total_entries"],
  ["total"],
];
const PREVIOUS: readonly Path[] = [
  ["meta", "links", "prev"],
  ["meta", "pagination", "previous_page"],
];
const NUMBER: readonly Path[] = [["meta", "pagination", "page"]];

export interface Paging {
  /** Token or number of the next page; empty if the page names none. */
  readonly next: string;
  readonly hasMore: boolean;
  readonly hasPrevious: boolean;
  /** Number of machines on all pages of the list. */
  readonly total: number | undefined;
  /** The page's own number, from 1. */
  readonly number: number | undefined;
}

export function pagingOf(page: unknown): Paging {
  // vultr-cli capitalizes this key in its list of bare metal.
  const fields = at(page, "Meta") ? { meta: at(page, "Meta") } : page;
  const text = (paths: readonly Path[]): string =>
    paths.map((path) => textAt(fields, ...path)).find((found) => found !== "") ?? "";
  const count = (paths: readonly Path[]): number | undefined =>
    /^\d+$/.test(text(paths)) ? Number(text(paths)) : undefined;
  // Go clients print 0 for a page number that is null.
  const link = (paths: readonly Path[]): string => (text(paths) === "0" ? "" : text(paths));
  return {
    next: link(NEXT),
    hasMore: link(NEXT) !== "" || HAS_MORE.some((path) => at(fields, ...path) === true),
    hasPrevious: link(PREVIOUS) !== "",
    total: count(TOTAL),
    number: count(NUMBER),
  };
}

export interface Page extends Paging {
  /** Which of the provider's lists it belongs to; empty if the provider has only one. */
  readonly kind: string;
  readonly ids: readonly string[];
}

/** A reason why a machine that is not listed may still exist. */
export interface Gap {
  readonly reason: string;
  /** False if the list may be whole, but nothing proves it. */
  readonly isCertain: boolean;
}

const certain = (reason: string): Gap => ({ reason, isCertain: true });

/**
 * Returns the reasons why the list may lack machines.
 * @param pages of one or more lists in a row, in the order in which they were printed
 * @param kinds the lists that every account has, if there are several
 */
export function findGaps(pages: readonly Page[], kinds: readonly string[] = []): Gap[] {
  const listsOf = (kind: string) => splitLists(pages.filter((page) => page.kind === kind));
  const accounts = Math.max(1, ...kinds.map((kind) => listsOf(kind).length));
  const gaps = [
    ...[...new Set(pages.map(({ kind }) => kind))].flatMap(listsOf).flatMap(gapsOfList),
    ...kinds
      .filter((kind) => listsOf(kind).length < accounts)
      .map((kind) => certain(`the list "${kind}" is missing`)),
  ];
  return [...new Map(gaps.map((gap) => [gap.reason, gap])).values()];
}

/** Splits the pages into lists. A page without a successor ends one. */
function splitLists(pages: readonly Page[]): Page[][] {
  const lists: Page[][] = [];
  for (const page of pages) {
    const current = lists.at(-1);
    if (current?.at(-1)?.hasMore) current.push(page);
    else lists.push([page]);
  }
  return lists;
}

function gapsOfList(pages: readonly Page[]): Gap[] {
  const [first] = pages;
  if (pages.at(-1)?.hasMore) return [certain("it ends with a page that announces more")];
  if (first?.hasPrevious || (first?.number ?? 1) > 1) return [certain("its first page is missing")];
  const found = new Set(pages.flatMap(({ ids }) => ids)).size;
  const totals = new Set(pages.flatMap(({ total }) => total ?? []));
  const total = Math.max(0, ...totals);
  if (found < total) return [certain(`it has ${found} of ${total} machines`)];
  if (pages.length === 1) return [];
  // A cut list that is followed by another one can have enough machines, too.
  if (totals.size > 1 || (totals.size === 1 && found > total))
    return [certain("its pages disagree about the number of machines")];
  if (pages.every((page) => page.total !== undefined)) return [];
  if (pages.every(({ number }) => number !== undefined))
    return pages.every(({ number }, index) => number === index + 1)
      ? []
      : [certain("a page is missing or repeated")];
  return [
    { reason: "its pages have no numbers or total, so one may be missing", isCertain: false },
  ];
}
