import { setTimeout as sleep } from "node:timers/promises";
import { status as Code } from "@grpc/grpc-js";
import { ProviderError } from "../kit";

/** Number of retries (cloudflare-go: internal/requestconfig, option.WithMaxRetries). */
const MAX_RETRIES = 10;
/** The first and the longest pause between retries, in milliseconds. */
const FIRST_PAUSE = 2_000;
const LONGEST_PAUSE = 30_000;
/** A longer Retry-After is ignored. */
const LONGEST_RETRY_AFTER = 60_000;

export interface ClientOptions {
  /** Ends in /client/v4. */
  readonly baseUrl: string;
  /** Authentication headers. */
  readonly credentials: Readonly<Record<string, string>>;
  /** Replaces the first pause of 2000 ms; all pauses scale with it. @default 2000 */
  readonly firstPause?: number;
}

export type Json = Record<string, unknown>;

/** A response other than 2xx, described like the official client does: method, URL, status, body. */
export class ApiFailure extends ProviderError {
  constructor(
    method: string,
    url: string,
    readonly status: number,
    statusText: string,
    readonly body: string,
  ) {
    const answer = `${method} "${url}": ${status} ${statusText} ${body.trim()}`;
    super(`failed to make http request: ${answer}`, codeOf(status));
  }
}

/** After a refusal nothing has changed; without a proper response that is unknown. */
function codeOf(status: number): Code {
  if (status === 401) return Code.UNAUTHENTICATED;
  if (status === 403) return Code.PERMISSION_DENIED;
  if (status === 404) return Code.NOT_FOUND;
  if (status === 409) return Code.ALREADY_EXISTS;
  if (status === 429) return Code.RESOURCE_EXHAUSTED;
  return status < 500 ? Code.INVALID_ARGUMENT : Code.UNKNOWN;
}

function isWorthRetrying(response: Response): boolean {
  const wanted = response.headers.get("x-should-retry");
  if (wanted === "true" || wanted === "false") return wanted === "true";
  return [408, 409, 429].includes(response.status) || response.status >= 500;
}

/** Milliseconds that the response asks to wait; undefined if it does not. */
export function retryAfterOf(headers: Headers, now = Date.now()): number | undefined {
  const milliseconds = headers.get("retry-after-ms");
  const seconds = headers.get("retry-after");
  const wanted =
    milliseconds !== null && milliseconds !== "" && !Number.isNaN(Number(milliseconds))
      ? Number(milliseconds)
      : seconds === null || seconds === ""
        ? undefined
        : Number.isNaN(Number(seconds))
          ? Date.parse(seconds) - now
          : Number(seconds) * 1000;
  return wanted !== undefined && wanted >= 0 && wanted < LONGEST_RETRY_AFTER ? wanted : undefined;
}

/** Milliseconds before the next attempt: 2, 4, 8 … 30 s, less up to a quarter. */
export function pauseBefore(retry: number, random = Math.random): number {
  const pause = Math.min(FIRST_PAUSE * 2 ** retry, LONGEST_PAUSE);
  return pause - random() * (pause / 4);
}

/** Client of the API that retries like the official provider's. */
export class Client {
  constructor(private readonly options: ClientOptions) {}

  /**
   * One result.
   * @throws ApiFailure; ProviderError without a response; the signal's reason
   */
  async call(method: string, path: string, signal: AbortSignal, body?: Json): Promise<Json> {
    return (await this.envelope(method, path, signal, body))["result"] as Json;
  }

  /** All entries of a paginated list. */
  async list(path: string, signal: AbortSignal): Promise<Json[]> {
    const all: Json[] = [];
    for (let page = 1; ; page++) {
      const joint = path.includes("?") ? "&" : "?";
      const envelope = await this.envelope("GET", `${path}${joint}page=${page}`, signal);
      const found = envelope["result"] as Json[];
      all.push(...found);
      const info = envelope["result_info"] as { total_count?: number } | undefined;
      if (found.length === 0 || all.length >= (info?.total_count ?? 0)) return all;
    }
  }

  private async envelope(
    method: string,
    path: string,
    signal: AbortSignal,
    body?: Json,
  ): Promise<Json> {
    const url = `${this.options.baseUrl.replace(/\/$/, "")}/${path}`;
    const response = await this.attempt(method, url, signal, body);
    const text = await response.text();
    if (!response.ok) {
      throw new ApiFailure(method, url, response.status, response.statusText, text);
    }
    try {
      return JSON.parse(text) as Json;
    } catch (error) {
      throw new ProviderError(`failed to deserialize http request: ${(error as Error).message}`);
    }
  }

  private async attempt(
    method: string,
    url: string,
    signal: AbortSignal,
    body?: Json,
  ): Promise<Response> {
    const init: RequestInit = {
      method,
      signal,
      headers: {
        ...this.options.credentials,
        accept: "application/json",
        ...(body === undefined ? {} : { "content-type": "application/json" }),
      },
      body: body === undefined ? undefined : JSON.stringify(body),
    };
    const scale = (this.options.firstPause ?? FIRST_PAUSE) / FIRST_PAUSE;
    for (let retry = 0; ; retry++) {
      let wanted: number | undefined;
      try {
        const response = await fetch(url, init);
        if (retry >= MAX_RETRIES || !isWorthRetrying(response)) return response;
        wanted = retryAfterOf(response.headers);
        await response.text();
      } catch (error) {
        signal.throwIfAborted();
        if (retry >= MAX_RETRIES) throw unreachable(method, url, error);
      }
      await sleep((wanted ?? pauseBefore(retry)) * scale, undefined, { signal });
    }
  }
}

function unreachable(method: string, url: string, error: unknown): ProviderError {
  const { message, cause } = error as Error & { cause?: { code?: string; message?: string } };
  const why = cause?.message || cause?.code || message;
  return new ProviderError(`failed to make http request: ${method} "${url}": ${why}`);
}
