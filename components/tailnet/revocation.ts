/** Takes hosts that have left out of a policy whose other changes are held. Pure. */

import { isRange } from "./access/ranges";
import { type Peer, texts } from "./access/selectors";
import { LIVE } from "./decidePolicy";
import { markedPart, mergePolicy, type PolicyPart } from "./mergePolicy";

const selectorsOf = ({ grants }: PolicyPart): string[] =>
  grants.flatMap(({ value }) => [...texts(value["src"]), ...texts(value["dst"])]);

/**
 * Returns the live policy without those addresses and tags of our grants that are no longer wanted.
 * @param staying these peers keep their addresses and tags in it, wanted or not
 * @throws PolicyTextError when the text is invalid
 */
export function withRevocations(
  live: string,
  wanted: PolicyPart,
  staying: readonly Peer[],
): string {
  const present = markedPart(live, LIVE, wanted.fleetId);
  const kept = new Set([
    ...selectorsOf(wanted),
    ...staying.flatMap(({ tags, addresses }) => [...tags, ...addresses]),
  ]);
  const revoked = selectorsOf(present).filter(
    (one) => !kept.has(one) && (one.startsWith("tag:") || isRange(one)),
  );
  if (revoked.length === 0) return live;
  const without = (selectors: unknown) => texts(selectors).filter((one) => !revoked.includes(one));
  const grants = present.grants
    .map(({ why, value }) => ({
      why,
      value: { ...value, src: without(value["src"]), dst: without(value["dst"]) },
    }))
    .filter(({ value }) => value.src.length > 0 && value.dst.length > 0);
  const tests = present.tests.filter(({ value }) => !revoked.includes(String(value["src"])));
  return mergePolicy(live, { ...present, grants, tests }, LIVE);
}
