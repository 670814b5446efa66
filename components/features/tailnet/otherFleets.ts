/**
 * Several fleets and the team share one policy. This sorts its entries by their owner, so that a run changes only its
 * own. Pure.
 * Example: prod writes the policy from `policy.base`. The entries marked `// p2p-fleet[staging]` are carried over,
 * although that file lacks them.
 * Rules: components/features/tailnet/ownership/README.md
 */

import { type FleetId, tagOf } from "../../../hosts/plan/fleetId";
import { stringsIn } from "./access/selectors";
import { fleetsNamedIn, isMarked } from "./edit";
import {
  PolicyTextError,
  canonical,
  parseHujson,
  readPolicy,
  section,
  jsonValueOf,
} from "./hujson";
import { LISTS, markedFleetPolicy, mergePolicy, type OwnedPolicy } from "./mergePolicy";
import { type TailnetSurvey } from "./survey";

/** Returns the entries and tags of each fleet that has marked entries in the policy. */
export function fleetPolicies(text: string, name: string): OwnedPolicy[] {
  const tags = Object.entries(Object(readPolicy(text, name)["tagOwners"]) as object);
  return fleetsNamedIn(text).flatMap((fleetId) => {
    const fleetPolicy = markedFleetPolicy(text, name, fleetId);
    if (LISTS.every((list) => fleetPolicy[list].length === 0)) return [];
    // Each tag in use has a test, until an uninstall. One that is no longer used stays in the policy, and has the fleet's prefix.
    const belongsToFleet = (tag: string): boolean =>
      tag === tagOf("p2p-outside", fleetId) ||
      fleetPolicy.grants.some(({ value }) => stringsIn(value["dst"]).includes(tag)) ||
      fleetPolicy.tests.some(({ value }) => value["src"] === tag) ||
      (fleetId !== undefined && tag.startsWith(tagOf("", fleetId)) && tag.endsWith("-nodes"));
    const owned = tags.flatMap(([tag, owners]) =>
      belongsToFleet(tag) ? [[tag, stringsIn(owners)] as const] : [],
    );
    return { ...fleetPolicy, tagOwners: Object.fromEntries(owned) };
  });
}

/** Returns the fleets in the live policy, or none if it is unreadable or invalid. Other code reports that error. */
export function fleetsIn({ policy }: Pick<TailnetSurvey, "policy">): OwnedPolicy[] {
  try {
    return "value" in policy ? fleetPolicies(policy.value, "the policy") : [];
  } catch (error) {
    if (error instanceof PolicyTextError) return [];
    throw error;
  }
}

export const otherFleets = (text: string, name: string, own: FleetId): OwnedPolicy[] =>
  fleetPolicies(text, name).filter(({ fleetId }) => fleetId !== own);

/** Returns a text with these fleets' entries, so that a base policy does not remove them. */
export const withFleets = (text: string, name: string, fleets: readonly OwnedPolicy[]): string =>
  fleets.reduce((result, fleetPolicy) => mergePolicy(result, fleetPolicy, name), text);

/** Returns the normalized text of everything in a policy that belongs to none of these fleets. */
export function teamPolicyText(text: string, fleets: readonly OwnedPolicy[], name: string): string {
  const root = parseHujson(text, name);
  const policy = readPolicy(text, name);
  for (const key of LISTS) {
    const list = section(root, key, "array", name);
    const owned = new Set(
      fleets.flatMap((fleetPolicy) => fleetPolicy[key].map(({ value }) => canonical(value))),
    );
    const kept = (list?.children ?? [])
      .filter(
        (_, index) => !list || !fleets.some(({ fleetId }) => isMarked(text, list, index, fleetId)),
      )
      .map(jsonValueOf)
      .filter((value) => !owned.has(canonical(value)));
    policy[key] = kept.length > 0 ? kept : undefined;
  }
  const tags = Object.entries((policy["tagOwners"] ?? {}) as Record<string, unknown>);
  const foreign = tags.filter(
    ([tag]) => !fleets.some((fleetPolicy) => Object.hasOwn(fleetPolicy.tagOwners, tag)),
  );
  policy["tagOwners"] = foreign.length > 0 ? Object.fromEntries(foreign) : undefined;
  return canonical(policy);
}
