/**
 * Sends requests to Cloudflare's API with time limits, retries and pagination, and explains its errors. The provider's
 * own requests have no time limit.
 */

import { setTimeout as sleep } from "node:timers/promises";
import { ATTEMPTS, requestedWait, sendRequest } from "../../shared/http";
import { maskCredentials, reasonIn, serviceReason, whyNoAnswer } from "../../shared/httpErrors";
import { parseJson } from "../../shared/json";

export interface ApiCredentials {
  /** The API's URL, including `/client/v4`. */
  readonly baseUrl: string;
  readonly headers: Readonly<Record<string, string>>;
}

export const DEFAULT_BASE_URL = "https://api.cloudflare.com/client/v4";

/** Cloudflare's error in one sentence. */
export class CloudflareError extends Error {
  constructor(
    message: string,
    /** HTTP status; 0 if there was no response. */
    readonly status: number,
  ) {
    super(message);
  }
}

/** Something at Cloudflare that a person has to change. */
export interface CloudflareObstacle {
  readonly problem: string;
  readonly remedy: string;
}

export const describeObstacle = ({ problem, remedy }: CloudflareObstacle): string =>
  `${problem}: ${remedy}`;

export const NO_ZERO_TRUST: CloudflareObstacle = {
  problem: "the account has not enabled Zero Trust, which Access needs",
  remedy: "open Zero Trust in Cloudflare's dashboard, and choose a team name and a plan",
};

export class NoZeroTrustError extends CloudflareError {
  constructor() {
    super(describeObstacle(NO_ZERO_TRUST), 403);
  }
}

/** Returns a request's result, or undefined if its object does not exist or the token may not read it. */
export function unlessHidden<T>(request: Promise<T>): Promise<T | undefined> {
  return request.catch((error: unknown) => {
    if (error instanceof CloudflareError && [403, 404].includes(error.status)) return undefined;
    throw error;
  });
}

interface Envelope<T> {
  readonly success?: boolean;
  readonly errors?: readonly { readonly code?: number; readonly message?: string }[];
  readonly result?: T;
  readonly result_info?: { readonly total_count?: number };
}

/** Looks up the object that a failed request may have created. */
export type FindCreated<T> = () => Promise<T | undefined>;

const PAUSE_MS = 1000;
/** Time limit of one request in milliseconds; Cloudflare usually answers in less than a second. */
const DEADLINE_MS = 15_000;
const PAGE_SIZE = 100;
const MAX_PAGES = 200;

export class CloudflareHttp {
  constructor(
    private readonly credentials: ApiCredentials,
    private readonly pause = PAUSE_MS,
    private readonly deadline = DEADLINE_MS,
  ) {}

  /** Returns the items of all pages of a list. */
  async list<T>(path: string): Promise<T[]> {
    const found: T[] = [];
    for (let page = 1; page <= MAX_PAGES; page++) {
      const query = `${path}${path.includes("?") ? "&" : "?"}page=${page}&per_page=${PAGE_SIZE}`;
      const { result, result_info } = await this.send<T[]>("GET", query);
      found.push(...(result ?? []));
      // Not every list has the number of pages, and a page may be shorter than requested.
      const isLast = found.length >= (result_info?.total_count ?? Infinity);
      if (isLast || (result ?? []).length === 0) return found;
    }
    throw new CloudflareError(
      `Cloudflare's list ${withoutQuery(path)} does not end after ${MAX_PAGES} pages`,
      200,
    );
  }

  async call<T>(method: string, path: string, body?: object): Promise<T> {
    return (await this.send<T>(method, path, body)).result as T;
  }

  /** Deletes an object, and succeeds if it no longer exists: an attempt whose response was lost may have deleted it. */
  async remove(path: string): Promise<void> {
    try {
      await this.send("DELETE", path);
    } catch (error) {
      if (!(error instanceof CloudflareError && error.status === 404)) throw error;
    }
  }

  /**
   * Creates an object. A failed request may have created it all the same, so it is repeated only if the object is
   * still missing.
   */
  async create<T>(path: string, body: object, findCreated?: FindCreated<T>): Promise<T> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.call<T>("POST", path, body);
      } catch (error) {
        if (findCreated === undefined) throw error;
        const found = await findCreated();
        if (found !== undefined) return found;
        if (!isTemporary(error) || attempt === ATTEMPTS) throw error;
        await sleep(this.pause * attempt);
      }
    }
  }

  private async send<T>(method: string, path: string, body?: object): Promise<Envelope<T>> {
    const { baseUrl, headers } = this.credentials;
    let response: Response;
    try {
      response = await sendRequest(`${baseUrl.replace(/\/$/, "")}/${path}`, {
        method,
        headers: { ...headers, "Content-Type": "application/json" },
        json: body,
        deadline: this.deadline,
        pause: this.pause,
        // The other methods set fixed values on, or delete, an object with a known ID.
        idempotent: method !== "POST",
      });
    } catch (error) {
      if ((error as Error).name === "TimeoutError")
        throw new Unanswered(withoutQuery(path), this.deadline);
      throw new CloudflareError(`Cloudflare's API cannot be reached (${whyNoAnswer(error)})`, 0);
    }
    const text = await response.text();
    const envelope = parseJson(text) as Envelope<T> | undefined;
    if (response.ok && envelope?.success === true) return envelope;
    throw refusal(response, maskCredentials(text, { headers }), path);
  }
}

/** Returns whether this is a server error or a broken connection. */
function isTemporary(error: unknown): boolean {
  if (!(error instanceof CloudflareError) || error instanceof Unanswered) return false;
  return error.status === 0 || error.status >= 500;
}

/** Thrown if no response comes in time. The request is not retried, because hosts are waiting. */
class Unanswered extends CloudflareError {
  constructor(what: string, milliseconds: number) {
    super(`Cloudflare's API did not answer at ${what} within ${milliseconds / 1000} s`, 0);
  }
}

const withoutQuery = (path: string): string => path.replace(/\?.*$/, "");

/** Permissions that the API token needs, as named in Cloudflare's dashboard. */
const RIGHTS =
  "Account: Cloudflare Tunnel Edit, Access: Apps and Policies Edit, Access: Service Tokens Edit; Zone: DNS Edit, Zone Read";

function refusal(response: Response, body: string, path: string): CloudflareError {
  const { status } = response;
  const what = withoutQuery(path);
  const errors = (parseJson(body) as Envelope<unknown> | undefined)?.errors;
  const reason =
    errors instanceof Array
      ? errors.map(({ code, message }) => `${reasonIn(message)} (code ${code})`).join("; ")
      : serviceReason(body);
  const words = reason === "" ? "" : `: ${reason}`;
  const error = (text: string) => new CloudflareError(text, status);
  // The error is recognized by its text, because other errors share its code, 9999.
  if (body.includes("access.api.error.not_enabled")) return new NoZeroTrustError();
  if (status === 401)
    return error(`Cloudflare rejects the API token (401${words}): set cloudflare:apiToken`);
  if (status === 403)
    return error(`the API token may not use ${what} (403${words}): it needs ${RIGHTS}`);
  if (status === 429) {
    const wait = requestedWait(response.headers);
    const when = wait === undefined ? "in five minutes" : `in ${Math.ceil(wait / 1000)} s`;
    return error(`Cloudflare's rate limit is reached (429${words}): run again ${when}`);
  }
  if (status >= 500)
    return error(`Cloudflare's API fails at ${what} (${status}${words}): run again later`);
  return error(`Cloudflare refuses ${what} (${status}${words})`);
}
