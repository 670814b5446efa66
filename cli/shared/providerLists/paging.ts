/** Reads the paging data of machine lists, and finds signs of missing pages. Pure. */

import { PROVIDERS } from "../../../hosts/providers";
import { at, textAt } from "../../../hosts/providers/instance";
import { type PagingKeys } from "../../../hosts/providers/types";

/** `fetchPages` writes these keys into the one page that it makes of an API's pages. */
const OWN_KEYS: PagingKeys = { next: [], hasMore: ["has_more"], total: ["total"] };

/** Every list is searched for the keys of all providers, so that a provider that starts paging is noticed. */
const ALL_KEYS = [...Object.values(PROVIDERS).map(({ list }) => list.paging), OWN_KEYS];

const pathsOf = (field: keyof PagingKeys): string[][] =>
  ALL_KEYS.flatMap((keys) => keys[field] ?? []).map((path) => path.split("."));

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
  const text = (field: keyof PagingKeys): string =>
    pathsOf(field)
      .map((path) => textAt(fields, ...path))
      .find((found) => found !== "") ?? "";
  const count = (field: keyof PagingKeys): number | undefined =>
    /^\d+$/.test(text(field)) ? Number(text(field)) : undefined;
  // Go clients print 0 for a page number that is null.
  const link = (field: keyof PagingKeys): string => (text(field) === "0" ? "" : text(field));
  return {
    next: link("next"),
    hasMore: link("next") !== "" || pathsOf("hasMore").some((path) => at(fields, ...path) === true),
    hasPrevious: link("previous") !== "",
    total: count("total"),
    number: count("number"),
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
