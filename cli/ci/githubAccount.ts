/** Finds out which account a token of GitHub writes as. */

import * as z from "zod";
import { type Api, ask, ForgeError } from "./forge";
import { type Sender } from "./githubDeployment";

/** The token of a job writes as this account. */
const ACTIONS = "github-actions[bot]";

const USER = z.object({ login: z.string() });
const VIEWER = z.object({ data: z.object({ viewer: USER }) });

/** Returns undefined if the token may not ask that. Any other failure is passed on, because the account is then unknown. */
async function unlessRefused(request: Promise<unknown>): Promise<unknown> {
  try {
    return await request;
  } catch (error) {
    if (error instanceof ForgeError && [403, 404].includes(error.status ?? 0)) return undefined;
    throw error;
  }
}

/**
 * Returns a function that says whether an author is the token's own account.
 * @param api has the address of the API itself, and not a repository's
 */
export function ownAccount(api: Api): (author: Sender) => Promise<boolean> {
  let person: Promise<unknown> | undefined;
  let app: Promise<unknown> | undefined;
  return async ({ login, type }) => {
    // Only a personal token may read this.
    const user = USER.safeParse(await (person ??= unlessRefused(ask(api, "GET", "user")))).data;
    if (user) return login === user.login;
    if (login === ACTIONS) return true;
    if (type !== "Bot") return false;
    // An app learns its name only from GraphQL, which GitHub Enterprise Server has beside /api/v3.
    const graph = { ...api, url: api.url.replace(/\/v3$/, "") };
    app ??= unlessRefused(ask(graph, "POST", "graphql", { query: "{ viewer { login } }" }));
    const viewer = VIEWER.safeParse(await app).data?.data.viewer;
    return viewer !== undefined && login === viewer.login;
  };
}
