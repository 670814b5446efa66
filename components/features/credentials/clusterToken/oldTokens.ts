/**
 * Finds the hosts on which a replaced cluster token still works. Pure.
 * Example: the token is replaced while w6 is off. Every run names w6, until one has restarted its daemon.
 */

import { type TokenState } from "../../../fleet/state/token";

export interface HostToken {
  readonly name: string;
  /** The digest of the token that it requires after the run, null for none, and undefined if the run cannot tell. */
  readonly requires: string | null | undefined;
}

/**
 * Returns the digest of the old token for each host that still requires one.
 * @param last a host that the run cannot see has the token that it had then
 */
export function oldTokens(
  wanted: string,
  hosts: readonly HostToken[],
  last: TokenState,
): Record<string, string> {
  const old = new Map(Object.entries(last.old));
  return Object.fromEntries(
    hosts.flatMap(({ name, requires = old.get(name) ?? last.digest }) =>
      requires === null || requires === wanted ? [] : [[name, requires]],
    ),
  );
}
