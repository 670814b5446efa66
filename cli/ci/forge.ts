/** Defines a forge, which is GitHub or GitLab. Previews are posted there as comments and issues, over the REST API. */

import type * as z from "zod";
import { sendRequest } from "../../components/shared/http";
import { serviceReason, whyNoAnswer } from "../../components/shared/httpErrors";

/** Holds what a forge knows about the job that is about to deploy. */
export interface CiJob {
  readonly commit: string;
  /** This is undefined for a tag or a pull request. */
  readonly branch: string | undefined;
  /** A person has started this run or job. */
  readonly isManual: boolean;
  /** Tells a person how to start a deployment by hand. */
  readonly howToStart: string;
  /** Returns the commit that a branch points to now. */
  headOf(branch: string): Promise<string>;
  /** Says in words who has confirmed this run, or returns undefined if nobody has. */
  confirmation(environment: string | undefined): Promise<string | undefined>;
  /** Returns whether the forge holds a job of this environment until a person approves it. */
  hasReviewers(environment: string): Promise<boolean>;
}

/** Anybody can copy a marker into a comment or an issue, so only those that this token's account has written count. */
export interface Forge {
  readonly deployment: CiJob;
  /** Number of the pull or merge request that this job runs for. */
  readonly request: number | undefined;
  /** The commit of a job for a push or a manual start; undefined if it runs for another reason. */
  readonly pushed: string | undefined;
  /** Returns the number of the request that merged a commit. */
  requestOf(commit: string): Promise<number | undefined>;
  /** Returns the text of the comment with this marker. */
  commentIn(request: number, marker: string): Promise<string | undefined>;
  /** Replaces the comment with this marker, or creates it. */
  comment(request: number, marker: string, body: string): Promise<"edited" | "made">;
  /** Returns the number of the open issue with this marker. */
  openIssue(marker: string): Promise<number | undefined>;
  createIssue(title: string, body: string): Promise<void>;
  updateIssue(issue: number, title: string, body: string): Promise<void>;
  closeIssue(issue: number, why: string): Promise<void>;
}

/** A request to the forge failed. */
export class ForgeError extends Error {
  /** Takes the HTTP status too, if there was a response. */
  constructor(
    message: string,
    readonly status?: number,
  ) {
    super(message);
  }
}

export interface Api {
  readonly name: string;
  /** API address of the repository or project. */
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  /** This hint about missing permissions is added when a request is refused. */
  readonly needs: string;
}

/** This is the largest page that GitHub and GitLab give. */
const PAGE = 100;
/** Time limit for one response, in milliseconds. */
const TIMEOUT = 30_000;

export async function ask(
  { name, url, headers, needs }: Api,
  method: string,
  path: string,
  body?: object,
): Promise<unknown> {
  const what = `${name}: ${method} ${path.split("?")[0]}`;
  let response: Response;
  try {
    response = await sendRequest(`${url}/${path}`, {
      method,
      headers,
      json: body,
      deadline: TIMEOUT,
    });
  } catch (error) {
    throw new ForgeError(`${what}: no answer (${whyNoAnswer(error)})`);
  }
  if (response.ok)
    return response.json().catch(() => {
      throw new ForgeError(`${what}: the answer is not JSON`);
    });
  const said = `${response.status} ${serviceReason(await response.text())}`.trimEnd();
  // GitHub also answers 403 at a rate limit, where no permission is missing.
  const isRefused = [401, 403, 404].includes(response.status) && !/rate limit/i.test(said);
  throw new ForgeError(`${what}: ${said}${isRefused ? `; ${needs}` : ""}`, response.status);
}

/** Reads a resource, and checks the form of the answer. */
export async function askFor<Value>(
  api: Api,
  path: string,
  schema: z.ZodType<Value>,
): Promise<Value> {
  const { data, success } = schema.safeParse(await ask(api, "GET", path));
  if (!success) throw new ForgeError(`${api.name}: GET ${path}: the answer has an unknown form`);
  return data;
}

/** Goes through the pages of a list, and returns the first entry that fits. */
export async function findFirst<Entry>(
  api: Api,
  path: string,
  fits: (entry: Entry) => boolean | Promise<boolean>,
): Promise<Entry | undefined> {
  const join = path.includes("?") ? "&" : "?";
  for (let page = 1; ; page += 1) {
    const url = `${path}${join}per_page=${PAGE}&page=${page}`;
    const answer = await ask(api, "GET", url);
    if (!Array.isArray(answer))
      throw new ForgeError(`${api.name}: GET ${path}: the answer is not a list`);
    const entries = answer as readonly Entry[];
    for (const entry of entries) if (await fits(entry)) return entry;
    if (entries.length < PAGE) return undefined;
  }
}
