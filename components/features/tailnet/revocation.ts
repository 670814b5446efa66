/**
 * Revokes the access of hosts that have left the fleet, even while all other changes to the policy have to wait. Pure.
 * Example: the policy is held because a change would cut the run's SSH, and gpu-1 is retired. The run writes the live
 * policy with only gpu-1's address taken out.
 * Rules: components/features/tailnet/README.md
 */

import { isPolicyRange } from "./access/ranges";
import { type Peer, stringsIn } from "./access/selectors";
import { LIVE } from "./decidePolicy";
import { markedFleetPolicy, mergePolicy, type OwnedPolicy, type OwnedEntry } from "./mergePolicy";
import { SSH_PORT } from "./policy";

/** The sources of this grant are those of `policy.ssh.from`. They are no hosts, also if they are tags or addresses. */
const isForLogins = ({ ip }: OwnedEntry["value"]): boolean =>
  stringsIn(ip).join() === `tcp:${SSH_PORT}`;

/** Returns the tags and addresses that a fleet's grants admit as its nodes. */
export const selectorsOf = ({ grants }: OwnedPolicy): string[] =>
  grants.flatMap(({ value }) => [
    ...(isForLogins(value) ? [] : stringsIn(value["src"])),
    ...stringsIn(value["dst"]),
  ]);

/**
 * Returns the live policy without those addresses and tags of our grants that are no longer wanted.
 * @param staying these peers keep their addresses and tags in it, wanted or not
 * @throws PolicyTextError when the text is invalid
 */
export function withRevocations(
  live: string,
  wanted: OwnedPolicy,
  staying: readonly Peer[],
): string {
  const present = markedFleetPolicy(live, LIVE, wanted.fleetId);
  const keptSelectors = new Set([
    ...selectorsOf(wanted),
    ...staying.flatMap(({ tags, addresses }) => [...tags, ...addresses]),
  ]);
  const revoked = selectorsOf(present).filter(
    (one) => !keptSelectors.has(one) && (one.startsWith("tag:") || isPolicyRange(one)),
  );
  if (revoked.length === 0) return live;
  const withoutRevoked = (selectors: unknown) =>
    stringsIn(selectors).filter((one) => !revoked.includes(one));
  const grants = present.grants
    .map(({ why, value }) => {
      const src = isForLogins(value) ? stringsIn(value["src"]) : withoutRevoked(value["src"]);
      return { why, value: { ...value, src, dst: withoutRevoked(value["dst"]) } };
    })
    .filter(({ value }) => value.src.length > 0 && value.dst.length > 0);
  const tests = present.tests.filter(({ value }) => !revoked.includes(String(value["src"])));
  return mergePolicy(live, { ...present, grants, tests }, LIVE);
}
