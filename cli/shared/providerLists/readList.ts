/** Parses the list of machines that a provider's command printed. */

import { reasonIn } from "../../../components/shared/httpErrors";
import { type ProviderName, PROVIDERS } from "../../../hosts/providers";
import { at, type Instance, isId } from "../../../hosts/providers/instance";
import { UsageError } from "../terminal/usageError";
import { listedGpu } from "./gpus";
import { parseJsonTexts } from "./jsonTexts";
import { findGaps, type Gap, type Page, pagingOf } from "./paging";
import { listedPrice } from "./prices";

export interface InstanceList {
  readonly instances: readonly Instance[];
  /** True if there are no gaps. */
  readonly isComplete: boolean;
  readonly gaps: readonly Gap[];
}

/**
 * Reads the machines of a list.
 * @param text one page, or several in a row
 * @param place its source, for messages
 * @throws UsageError if it is not a list of machines
 */
export function readInstances(provider: ProviderName, text: string, place: string): InstanceList {
  return fromPages(provider, parseJsonTexts(text, place), place);
}

export function fromPages(
  provider: ProviderName,
  texts: readonly unknown[],
  place: string,
): InstanceList {
  const { read, kinds } = PROVIDERS[provider].list;
  const readWhole = (item: unknown): Instance => {
    const perHour = listedPrice(provider, item);
    const gpu = listedGpu(provider, item);
    return {
      ...read(item),
      ...(perHour === undefined ? {} : { perHour }),
      ...(gpu === undefined ? {} : { gpu }),
    };
  };
  const all: Instance[] = [];
  const pages = texts.map((text): Page => {
    const items = itemsOfPage(provider, text) ?? refuse(provider, text, place);
    const instances = items.map(readWhole);
    all.push(...instances);
    return {
      ...pagingOf(text),
      kind: kinds?.find((key) => at(text, key) !== undefined) ?? "",
      ids: instances.map(({ id }) => id),
    };
  });
  const readable = all.filter(({ id }) => isId(id));
  const unreadable = all.length - readable.length;
  const gaps = findGaps(pages, kinds);
  if (unreadable > 0)
    gaps.push({
      reason: `${unreadable} of its entries ${unreadable === 1 ? "has" : "have"} no ID`,
      isCertain: true,
    });
  return {
    // A machine may be on two pages if it moved while they were read.
    instances: [...new Map(readable.map((instance) => [instance.id, instance])).values()],
    isComplete: gaps.length === 0,
    gaps,
  };
}

/** Returns a page's machines, or undefined if it is not a list of machines, or reports an error beside one. */
export function itemsOfPage(provider: ProviderName, page: unknown): readonly unknown[] | undefined {
  // GraphQL sends the part of a list that it has together with its errors.
  const isError = at(page, "success") === false || at(page, "error") || at(page, "errors", 0);
  return isError ? undefined : PROVIDERS[provider].list.itemsOf(page);
}

function refuse(provider: ProviderName, page: unknown, place: string): never {
  const said = reasonIn(page, withoutKeys);
  const { title } = PROVIDERS[provider];
  throw new UsageError(
    said === ""
      ? `${place} is not a list of ${title}'s machines`
      : `${place} is an error of ${title}, not a list of machines: ${said}`,
    `pipe from: ${PROVIDERS[provider].list.command}`,
  );
}

/** Removes from a provider's text anything that could be a key, because the key of a piped command is unknown here. */
export function withoutKeys(text: string): string {
  // Error codes stay, such as `global/invalid-api-key` and `resource_limit_exceeded`.
  const isCode = (word: string): boolean => /^([a-z]+\/[a-z/-]+|[a-z]+(_[a-z]+)+)\.?$/.test(word);
  return text.replace(/[\w+/=.-]{20,}/g, (word) => (isCode(word) ? word : "…"));
}
