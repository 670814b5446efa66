/** Requests the list of machines from a provider's API. */

import { sendRequest } from "../../../components/shared/http";
import { serviceReason, whyNoAnswer } from "../../../components/shared/httpErrors";
import { type ProviderName, providerParts, PROVIDERS } from "../../../hosts/providers";
import { isId, textAt } from "../../../hosts/providers/instance";
import { type ListApi } from "../../../hosts/providers/types";
import { UsageError } from "../terminal/usageError";
import { type Paging, pagingOf } from "./paging";
import { itemsOfPage, withoutKeys } from "./readList";

/** Lists the providers whose API accepts a key. The others need signed requests. */
export const LIST_APIS = providerParts("api");

/** This is more pages than any account has. It stops a list that never ends. */
const MAX_PAGES = 1000;
const DEADLINE_MS = 30_000;
/** Vast.ai demands seconds between calls, and its 429 does not say how many. The last pause is 8 s. */
const ATTEMPTS_AT_LIMIT = 6;
/** After this time a message says what is taking long. */
const NOTICE_DELAY_MS = 2000;

/** These times are in milliseconds, as for `sendRequest`. */
export interface Timing {
  readonly deadline?: number;
  readonly pause?: number;
}

interface Client {
  readonly provider: ProviderName;
  readonly api: ListApi;
  /** The API's name in messages, such as "RunPod's API". */
  readonly name: string;
  readonly send: (path: string) => Promise<Response>;
}

/**
 * Fetches all pages of a provider's lists.
 * @param origin replaces the address of the provider's API
 * @returns one page for each of the provider's lists, with the machines of all its pages
 * @throws UsageError without a key, and if any page fails
 */
export async function fetchPages(
  provider: ProviderName,
  environment: Readonly<Record<string, string | undefined>>,
  origin?: string,
  { deadline = DEADLINE_MS, pause }: Timing = {},
): Promise<unknown[]> {
  const api = LIST_APIS[provider];
  const key = api && environment[api.variable]?.trim();
  if (!api || !key)
    throw new UsageError(
      "--from: the provider's list is needed",
      `${PROVIDERS[provider].list.command} | fleet sync ${provider} --from -${api ? `, or set ${api.variable}` : ""}`,
    );
  const name = `${PROVIDERS[provider].title}'s API`;
  const send = (path: string): Promise<Response> =>
    sendRequest(`${origin ?? api.origin}${path}`, {
      headers: { accept: "application/json", authorization: `Bearer ${key}` },
      // The key must only be sent to the provider.
      redirect: "error",
      deadline,
      pause,
      attemptsAtLimit: ATTEMPTS_AT_LIMIT,
    }).catch((error: unknown) => {
      throw new UsageError(`${name} cannot be reached: ${whyNoAnswer(error)}`);
    });
  const timer = setTimeout(() => process.stderr.write(`waiting for ${name}\n`), NOTICE_DELAY_MS);
  try {
    const pages: unknown[] = [];
    for (const list of api.lists) pages.push(await fetchList({ provider, api, name, send }, list));
    return pages;
  } finally {
    clearTimeout(timer);
  }
}

async function fetchList(client: Client, { path, key }: ListApi["lists"][0]): Promise<unknown> {
  const { provider, api, name } = client;
  const items: unknown[] = [];
  const pagings: Paging[] = [];
  const seen = new Set<string>();
  let next = "";
  do {
    if (pagings.length === MAX_PAGES)
      throw new UsageError(`${name} sent a list that does not end after ${MAX_PAGES} pages`);
    const query = `${path.includes("?") ? "&" : "?"}${api.pageParameter}=${encodeURIComponent(next)}`;
    const page = await bodyOf(await client.send(next === "" ? path : path + query), name);
    const found = itemsOfPage(provider, page);
    // `fromPages` explains what it is instead.
    if (found === undefined) return page;
    const paging = pagingOf(page);
    const ids = found.map((item) => textAt(item, "id")).join();
    const isRepeated =
      (ids !== "" && seen.has(ids)) || pagings.some((one) => one.next === paging.next);
    if (isRepeated) throw new UsageError(`${name} sent the same page twice`);
    if ((paging.number ?? pagings.length + 1) !== pagings.length + 1)
      throw new UsageError(
        `${name} sent page ${paging.number} instead of page ${pagings.length + 1}`,
      );
    seen.add(ids);
    items.push(...found);
    pagings.push(paging);
    next = paging.next;
  } while (next !== "");
  return {
    [key]: await withAddresses(client, items),
    // The largest, because a deletion between two requests moves another machine to a page that was already read.
    total: Math.max(...pagings.map(({ total = 0 }) => total)),
    has_more: pagings.at(-1)?.hasMore,
  };
}

/** Requests each running machine that has no address. After a failure the rest stays as it is, and gets named later. */
async function withAddresses(client: Client, items: readonly unknown[]): Promise<unknown[]> {
  const { provider, api, name } = client;
  const completed = [...items];
  if (api.detailPath === undefined) return completed;
  try {
    for (const [index, item] of items.entries()) {
      const { id, state, endpoints } = PROVIDERS[provider].list.read(item);
      if (state !== "up" || endpoints.length > 0 || !isId(id)) continue;
      const response = await client.send(api.detailPath + id);
      // Deleted since the list was read.
      if (response.status === 404) continue;
      const detail = await bodyOf(response, name);
      if (textAt(detail, "id") === id)
        completed[index] = { ...(item as object), ...(detail as object) };
    }
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    process.stderr.write(`fleet: some SSH addresses are unknown: ${error.message}\n`);
  }
  return completed;
}

async function bodyOf(response: Response, name: string): Promise<unknown> {
  const text = await response.text();
  if (!response.ok) {
    const reason = withoutKeys(serviceReason(text));
    throw new UsageError(`${name} ${refusal(response.status, text)}${reason && `: ${reason}`}`);
  }
  try {
    return JSON.parse(text);
  } catch {
    throw new UsageError(`${name} sent an answer that is not JSON`);
  }
}

function refusal(status: number, body: string): string {
  // Vast.ai answers a wrong key with 404.
  if (status === 401 || status === 403 || body.includes('"auth_error"'))
    return `rejects the key (${status})`;
  return status === 429 ? "has reached its rate limit (429)" : `failed (${status})`;
}
