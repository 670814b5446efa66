/** Requests the list of machines from a provider's API. */

import { type ProviderName, PROVIDERS } from "../../hosts/providers";
import { sendRequest } from "../../components/http";
import { UsageError } from "../usageError";
import { textAt } from "./instance";
import { LIST_FORMATS } from "./lists";

export interface ListApi {
  /** Environment variable with the key, the same as for the provider's own client. */
  readonly variable: string;
  /** Scheme and host. */
  readonly origin: string;
  readonly lists: readonly {
    readonly path: string;
    /** Suffix of the next page's path; empty after the last page. */
    readonly next?: (page: unknown) => string;
  }[];
}

const after = (prefix: string, value: string): string =>
  value === "" ? "" : prefix + encodeURIComponent(value);
const vultrNext = (page: unknown): string =>
  after("&cursor=", textAt(page, "meta", "links", "next"));

/** Providers whose API accepts a key; the others need signed requests. */
export const LIST_APIS: Readonly<Partial<Record<ProviderName, ListApi>>> = {
  vast: {
    variable: "VAST_API_KEY",
    origin: "https://console.vast.ai",
    lists: [{ path: "/api/v0/instances/" }],
  },
  runpod: {
    variable: "RUNPOD_API_KEY",
    origin: "https://api.runpod.io",
    lists: [{ path: "/v2/pods" }],
  },
  vultr: {
    variable: "VULTR_API_KEY",
    origin: "https://api.vultr.com",
    lists: [
      { path: "/v2/instances?per_page=500", next: vultrNext },
      { path: "/v2/bare-metals?per_page=500", next: vultrNext },
    ],
  },
  hetzner: {
    variable: "HCLOUD_TOKEN",
    origin: "https://api.hetzner.cloud",
    lists: [
      {
        path: "/v1/servers?per_page=50",
        next: (page) => after("&page=", textAt(page, "meta", "pagination", "next_page")),
      },
    ],
  },
  lambda: {
    variable: "LAMBDA_API_KEY",
    origin: "https://cloud.lambda.ai",
    lists: [{ path: "/api/v1/instances" }],
  },
};

/** More than any account has; stops a list that never ends. */
const MAX_PAGES = 200;
const DEADLINE_MS = 30_000;
/** After this time a message says what is taking long. */
const PATIENCE_MS = 2000;

/**
 * @param origin replaces the provider's
 * @throws UsageError without a key, and for every error
 */
export async function fetchPages(
  provider: ProviderName,
  environment: Readonly<Record<string, string | undefined>>,
  origin?: string,
): Promise<unknown[]> {
  const api = LIST_APIS[provider];
  const key = api && environment[api.variable]?.trim();
  if (!api || !key)
    throw new UsageError(
      "--from: the provider's list is needed",
      `${LIST_FORMATS[provider].command} | fleet sync ${provider} --from -${api ? `, or set ${api.variable}` : ""}`,
    );
  const { title } = PROVIDERS[provider];
  const timer = setTimeout(() => process.stderr.write(`waiting for ${title}'s API\n`), PATIENCE_MS);
  try {
    const pages: unknown[] = [];
    for (const { path, next } of api.lists) {
      let more = "";
      do {
        const page = await get(`${origin ?? api.origin}${path}${more}`, key, title);
        pages.push(page);
        more = next?.(page) ?? "";
      } while (more !== "" && pages.length < MAX_PAGES);
    }
    return pages;
  } finally {
    clearTimeout(timer);
  }
}

async function get(url: string, key: string, title: string): Promise<unknown> {
  const headers = { accept: "application/json", authorization: `Bearer ${key}` };
  let response: Response;
  try {
    // Redirects are refused, because the key must only be sent to the provider.
    response = await sendRequest(url, { headers, redirect: "error", deadline: DEADLINE_MS });
  } catch (error) {
    const { name, cause } = error as { name?: string; cause?: { code?: string } };
    const why = name === "TimeoutError" ? "no answer in time" : (cause?.code ?? "no answer");
    throw new UsageError(`${title}'s API cannot be reached: ${why}`);
  }
  if (!response.ok) throw new UsageError(`${title}'s API ${refusal(response.status)}`);
  try {
    return await response.json();
  } catch {
    throw new UsageError(`${title}'s API sent an answer that is not JSON`);
  }
}

function refusal(status: number): string {
  if (status === 401 || status === 403) return `rejects the key (${status})`;
  return status === 429 ? "has reached its rate limit (429)" : `failed (${status})`;
}
