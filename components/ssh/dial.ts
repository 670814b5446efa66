/** Logs in over SSH: TCP, banner, key exchange and login, twice if there is a jump host. */

import { type Client } from "ssh2";
import { type Connection } from "../../hosts/plan/types";
import { type Budget } from "./budget";
import { type Login, takeIdle } from "./connectionPool";
import { type DialContext } from "./dialContext";
import { NotStarted } from "./exec";
import { pinnedKey } from "./pins";
import { loginKey, newLogin } from "./route";

export { makeDialContext, type DialContext } from "./dialContext";

export interface LoginOptions {
  /** Make a new connection even if one is open, to prove that the host accepts one. @default false */
  readonly isNew?: boolean;
  /** Milliseconds for which a limit on new connections may be waited out. @default as long as that takes */
  readonly retryTimeout?: number;
  /**
   * The work changes nothing, so it may run twice. It then begins while an earlier login is still being checked, which
   * saves a round trip. @default false
   */
  readonly isReadOnly?: boolean;
}

/**
 * Logs in, and passes the client to `use`. Within `withConnectionPool`, an earlier login is used if there is one, and the
 * login stays open; otherwise everything is closed afterwards.
 *
 * @throws DialFailure, Untrusted, or what `use` throws
 */
export async function withLogin<T>(
  connection: Connection,
  dialContext: DialContext,
  budget: Budget,
  use: (client: Client) => Promise<T>,
  { isNew = false, retryTimeout, isReadOnly = false }: LoginOptions = {},
): Promise<T> {
  const pinned = pinnedKey(connection);
  const kept = isNew ? undefined : await takeIdle(loginKey(connection), !isReadOnly);
  try {
    if (kept && (isReadOnly || (await kept.answers))) return await using(kept.login, use);
  } catch (error) {
    // Some gateways allow one command for each connection.
    if (!(error instanceof NotStarted) && (await kept?.answers)) throw error;
    budget.forgetSilence();
  }
  return using(await newLogin(connection, pinned, dialContext, budget, retryTimeout), use);
}

/**
 * Runs `use` and releases the login. After a failure the login is closed, which also ends a command that still runs.
 */
async function using<T>(login: Login, use: (client: Client) => Promise<T>): Promise<T> {
  try {
    const result = await use(login.client);
    login.release();
    return result;
  } catch (error) {
    login.close();
    throw error;
  }
}
