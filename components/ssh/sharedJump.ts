/** One login at a jump host for all hosts behind it, so that its limits see a single connection. */

import { type Login } from "./connectionPool";

interface Shared {
  readonly login: Promise<Login>;
  /** Hosts that wait for it or use it. */
  users: number;
}

const shared = new Map<string, Shared>();

export interface JumpLease {
  readonly login: Login;
  readonly release: () => void;
}

/**
 * @param key equal for logins that can replace each other
 * @param logIn called if there is no login that works
 * @throws what `logIn` throws, to all hosts that wait for it
 */
export async function leaseJump(key: string, logIn: () => Promise<Login>): Promise<JumpLease> {
  const existing = shared.get(key);
  const entry = existing ?? { login: logIn(), users: 0 };
  const forget = () => shared.get(key) === entry && shared.delete(key);
  shared.set(key, entry);
  entry.users += 1;
  const login = await entry.login.catch((error: unknown) => {
    forget();
    throw error;
  });
  const release = () => {
    entry.users -= 1;
    if (entry.users > 0) return;
    forget();
    login.release();
  };
  if (existing === undefined || (await login.answers())) return { login, release };
  // Commands may still run over it, so it is only closed by its last user.
  forget();
  release();
  return leaseJump(key, logIn);
}
