/**
 * Before the fleet was a component, its resources were directly below the stack. Pulumi follows their aliases, but not in
 * `--target` and its relatives, so these get the URNs that the engine compares. Pure.
 */

import { urnPattern } from "../../components/fleet/common/engineCommand";
import { pathInFleet, resourcesOf } from "../../components/fleet/common/placement";
import { FLEET_TYPE } from "../../components/fleet/common/record";
import { type StoredResource } from "../stack/state";

/** Matches the component under any name and parent. It is a pattern, because Pulumi demands that a full URN exists. */
export const ANY_FLEET = `**${FLEET_TYPE}::*`;

const BELOW_FLEET = `${FLEET_TYPE}$`;
const OUR_TYPES = "p2p:components:";

/** Returns the beginning of a URN: `urn:pulumi:STACK::PROJECT::`. */
const headOf = (urn: string): string => `${urn.split("::", 2).join("::")}::`;

const isOfFleet = (urn: string): boolean =>
  Object.keys(resourcesOf({ [urn]: { type: "" } }, "")).length > 0 &&
  !urn.includes(`${FLEET_TYPE}::`);

/** Returns whether a resource of the fleet has not moved below the component yet. */
export const isFormer = (urn: string): boolean => isOfFleet(urn) && !urn.includes(BELOW_FLEET);

/** Returns the URNs or patterns that select the same resources as `wanted`, before they have moved and afterwards. */
export function spellingsOf(wanted: string, state: readonly StoredResource[]): string[] {
  // Resources stay where they are for as long as their parent is no target, and new ones join them there.
  const isMoving = state.some(({ urn }) => isFormer(urn));
  if (wanted.includes("*")) {
    const former = isMoving ? [wanted.replace(`::${BELOW_FLEET}`, "::")] : [];
    return [...new Set([wanted, ...former, ...movedPatterns(wanted)])];
  }
  if (!isOfFleet(wanted)) return [wanted];
  const [head, path] = [headOf(wanted), pathInFleet(wanted)];
  const stored = state.find(({ urn }) => urn.startsWith(head) && pathInFleet(urn) === path)?.urn;
  if (stored === undefined && isMoving) return [`${head}**${path}`];
  if (stored !== undefined && isFormer(stored)) return [stored, `${head}**${BELOW_FLEET}${path}`];
  return [isFormer(wanted) ? (stored ?? `${head}${BELOW_FLEET}${path}`) : wanted];
}

/** Returns the pattern with the component in front of the types, once for each place at which those may begin. */
function movedPatterns(pattern: string): string[] {
  if (pattern.includes(FLEET_TYPE)) return [];
  return [...pattern.matchAll(/::/g)].flatMap(({ index }, count) => {
    const [head, rest] = [pattern.slice(0, index + 2), pattern.slice(index + 2)];
    const [start = ""] = rest.split("*");
    const mayEndHead = count === 1 || head.includes("**");
    const mayBeOurs = start.startsWith(OUR_TYPES) || OUR_TYPES.startsWith(start);
    // A leading `**` takes in the component by itself.
    const hasTypes = !rest.startsWith("**") && /::|\*\*/.test(rest);
    return mayEndHead && mayBeOurs && hasTypes ? [`${head}**${BELOW_FLEET}${rest}`] : [];
  });
}

/**
 * Returns what `--target-dependents` adds to the targets. A state lists each resource after those that it depends on.
 */
export function dependentsOf(
  targets: readonly string[],
  state: readonly StoredResource[],
): string[] {
  const matchers = targets.map(urnPattern);
  const isTarget = (urn: string): boolean => matchers.some((one) => one.test(urn));
  const reached = new Set<string | undefined>();
  for (const { urn, parent, provider, deletedWith, dependencies = [] } of state) {
    const needed = [parent, provider?.replace(/::[^:]*$/, ""), deletedWith, ...dependencies];
    if (isTarget(urn) || needed.some((one) => reached.has(one))) reached.add(urn);
  }
  return state.map(({ urn }) => urn).filter((urn) => reached.has(urn) && !isTarget(urn));
}
