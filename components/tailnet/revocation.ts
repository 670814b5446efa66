/**
 * Revokes the access of hosts that have left the fleet, even while all other changes to the policy have to wait. Pure.
 */

import { isPolicyRange } from "./access/ranges";
import { type Peer, stringsIn } from "./access/selectors";
import { LIVE } from "./decidePolicy";
import { markedFleetPolicy, mergePolicy, type FleetPolicy } from "./mergePolicy";

const selectorsOf = ({ grants }: FleetPolicy): string[] =>
  grants.flatMap(({ value }) => [...stringsIn(value["src"]), ...stringsIn(value["dst"])]);

/**
 * Returns the live policy without those addresses and tags of our grants that are no longer wanted.
 * @param staying these peers keep their addresses and tags in it, wanted or not
 * @throws PolicyTextError when the text is invalid
 */
export function withRevocations(
  live: string,
  wanted: FleetPolicy,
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
    .map(({ why, value }) => ({
      why,
      value: { ...value, src: withoutRevoked(value["src"]), dst: withoutRevoked(value["dst"]) },
    }))
    .filter(({ value }) => value.src.length > 0 && value.dst.length > 0);
  const tests = present.tests.filter(({ value }) => !revoked.includes(String(value["src"])));
  return mergePolicy(live, { ...present, grants, tests }, LIVE);
}
