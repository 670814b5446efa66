/** Tells the parts of a policy apart that belong to this fleet, to other fleets, and to the team. Pure. */

import { type FleetId, tagOf } from "../../hosts/plan/fleetId";
import { texts } from "./access/selectors";
import { fleetsNamedIn, isMarked } from "./edit";
import { PolicyTextError, canonical, parseHujson, readPolicy, section, valueOf } from "./hujson";
import { LISTS, markedPart, mergePolicy, type PolicyPart } from "./mergePolicy";
import { type Survey } from "./survey";

/** Returns the entries and tags of each fleet that has marked entries in the policy. */
export function fleetParts(text: string, name: string): PolicyPart[] {
  const tags = Object.entries(Object(readPolicy(text, name)["tagOwners"]) as object);
  return fleetsNamedIn(text).flatMap((fleetId) => {
    const part = markedPart(text, name, fleetId);
    if (LISTS.every((list) => part[list].length === 0)) return [];
    // Each tag in use has a test. One that is no longer used stays in the policy, and has the fleet's prefix.
    const isIts = (tag: string): boolean =>
      part.tests.some(({ value }) => value["src"] === tag) ||
      (fleetId !== undefined && tag.startsWith(tagOf("", fleetId)) && tag.endsWith("-nodes"));
    const owned = tags.flatMap(([tag, owners]) =>
      isIts(tag) ? [[tag, texts(owners)] as const] : [],
    );
    return { ...part, tagOwners: Object.fromEntries(owned) };
  });
}

/** Returns the fleets in the live policy. One that is unread or invalid has none; the decision about it reports that. */
export function fleetsIn({ policy }: Survey): PolicyPart[] {
  try {
    return "value" in policy ? fleetParts(policy.value, "the policy") : [];
  } catch (error) {
    if (error instanceof PolicyTextError) return [];
    throw error;
  }
}

export const otherFleets = (text: string, name: string, own: FleetId): PolicyPart[] =>
  fleetParts(text, name).filter(({ fleetId }) => fleetId !== own);

/** Returns a text with these fleets' entries, so that a base policy does not remove them. */
export const withFleets = (text: string, name: string, parts: readonly PolicyPart[]): string =>
  parts.reduce((result, part) => mergePolicy(result, part, name), text);

/** Returns the normalized text of everything in a policy that belongs to none of these fleets. */
export function foreignPart(text: string, parts: readonly PolicyPart[], name: string): string {
  const root = parseHujson(text, name);
  const policy = readPolicy(text, name);
  for (const key of LISTS) {
    const list = section(root, key, "array", name);
    const owned = new Set(parts.flatMap((part) => part[key].map(({ value }) => canonical(value))));
    const kept = (list?.children ?? [])
      .filter(
        (_, index) => !list || !parts.some(({ fleetId }) => isMarked(text, list, index, fleetId)),
      )
      .map(valueOf)
      .filter((value) => !owned.has(canonical(value)));
    policy[key] = kept.length > 0 ? kept : undefined;
  }
  const tags = Object.entries((policy["tagOwners"] ?? {}) as Record<string, unknown>);
  const foreign = tags.filter(([tag]) => !parts.some((part) => Object.hasOwn(part.tagOwners, tag)));
  policy["tagOwners"] = foreign.length > 0 ? Object.fromEntries(foreign) : undefined;
  return canonical(policy);
}
