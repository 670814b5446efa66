/** The HTTP client for all APIs: a deadline, the operator's proxy, and retries where they are safe. */

import { setTimeout as sleep } from "node:timers/promises";
import { hasLogin, maskLogins } from "../../hosts/logins";
import { isSecretName, maskCredentials } from "./httpErrors";
import { fetchOnce } from "./httpTransport";

export interface HttpRequest {
  /** @default "GET" */
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | URLSearchParams;
  /** A body that is sent as JSON. */
  readonly json?: object;
  /** @default "error" if a header other than Authorization has a secret, which fetch would send on to any host */
  readonly redirect?: "follow" | "error" | "manual";
  /** Milliseconds for one attempt, including the response's body. */
  readonly deadline: number;
  /** True if sending the request twice has the same effect as sending it once. @default true for GET and HEAD */
  readonly idempotent?: boolean;
  /** Milliseconds before the first retry if the server names no time; it doubles with every retry. */
  readonly pause?: number;
  /** Number of attempts at a rate limit without Retry-After, at least ATTEMPTS. @default ATTEMPTS */
  readonly attemptsAtLimit?: number;
  /** Sends one attempt instead of fetch, for a service behind an SSH login. */
  readonly transport?: Transport;
}

/** Sends one attempt. It must reject with the signal's reason when it is aborted. */
export type Transport = (request: Request, signal: AbortSignal) => Promise<Response>;

export const ATTEMPTS = 3;
const PAUSE_MS = 500;
/** If the server asks for a longer wait, its response is returned, and the next run tries again. */
const MAX_WAIT_MS = 20_000;

/**
 * Sends a request, at most three times. Any request is retried at a rate limit, because the server has not processed it.
 * Only an idempotent one is retried after 5xx or a broken connection. Nothing is retried after the deadline.
 * @returns the last response, with any status; its body is complete, and in an error the credentials are masked
 * @throws the error of `fetch` if there is no response; after the deadline its name is TimeoutError
 */
export async function sendRequest(url: string, request: HttpRequest): Promise<Response> {
  // fetch refuses it too, and quotes the address.
  if (hasLogin(url.replace(/[?#].*/s, "")))
    throw new TypeError(`an API's address cannot have a login: ${maskLogins(url)}`);
  const { method = "GET", deadline, pause = PAUSE_MS, attemptsAtLimit = ATTEMPTS } = request;
  const { idempotent = method === "GET" || method === "HEAD", transport = fetchOnce } = request;
  const prepared = requestOf(url, request);
  // A rate limit without a time does not use up the attempts that another failure gets.
  let spareAtLimit = attemptsAtLimit - ATTEMPTS;
  let attemptsLeft = ATTEMPTS;
  for (let retries = 0; ; retries++) {
    const signal = AbortSignal.timeout(deadline);
    let wait: number | undefined;
    try {
      const response = await readWhole(await transport(prepared.clone(), signal), request);
      wait = requestedWait(response.headers);
      if (!isTemporary(response.status, wait, idempotent)) return response;
      if (response.status === 429 && wait === undefined && spareAtLimit > 0) spareAtLimit--;
      else if (--attemptsLeft === 0) return response;
    } catch (error) {
      if (!idempotent || signal.aborted || --attemptsLeft === 0) throw error;
    }
    await sleep(wait ?? pause * 2 ** retries);
  }
}

function requestOf(url: string, request: HttpRequest): Request {
  const { method, json, redirect = hasSecretHeader(request) ? "error" : "follow" } = request;
  const headers = checkedHeaders(request.headers);
  if (json && !headers.has("content-type")) headers.set("content-type", "application/json");
  return new Request(url, {
    method,
    headers,
    redirect,
    body: json ? JSON.stringify(json) : request.body,
  });
}

/** Returns whether a response is worth another attempt. `wait` is the time that it asks for. */
function isTemporary(status: number, wait: number | undefined, idempotent: boolean): boolean {
  // GitHub reports its secondary rate limit as 403 with Retry-After.
  const isLimited = status === 429 || (status === 403 && wait !== undefined);
  return (isLimited || (idempotent && status >= 500)) && (wait ?? 0) <= MAX_WAIT_MS;
}

/**
 * Returns the milliseconds that a Retry-After header asks to wait; undefined if it is missing or invalid (RFC 9110,
 * 10.2.3).
 */
export function retryAfter(header: string | null, now: number): number | undefined {
  if (header === null) return undefined;
  if (/^\d+(\.\d+)?$/.test(header)) return Number(header) * 1000;
  // Date.parse accepts almost anything, and reads the obsolete form without a zone as local time.
  if (!/^[a-z]{3}/i.test(header)) return undefined;
  const wait = Date.parse(/:\d\d \d{4}$/.test(header) ? `${header} GMT` : header) - now;
  return Number.isNaN(wait) ? undefined : Math.max(0, wait);
}

/** Returns the wait that a response asks for. A date is compared with the server's clock, because ours may differ. */
export function requestedWait(headers: Headers): number | undefined {
  return retryAfter(
    headers.get("retry-after"),
    Date.parse(headers.get("date") ?? "") || Date.now(),
  );
}

function hasSecretHeader({ headers = {} }: HttpRequest): boolean {
  return Object.keys(headers).some((name) => isSecretName(name) && !/^authorization$/i.test(name));
}

/**
 * Builds the headers with an error of our own, because the built-in one quotes the invalid value, which is usually a
 * token.
 */
function checkedHeaders(headers: HttpRequest["headers"]): Headers {
  try {
    return new Headers(headers);
  } catch {
    throw new TypeError("a header, such as the token, contains an invalid character");
  }
}

async function readWhole(response: Response, request: HttpRequest): Promise<Response> {
  const body =
    response.body &&
    (response.ok ? await response.arrayBuffer() : maskCredentials(await response.text(), request));
  return new Response(body, { headers: response.headers, status: response.status });
}
