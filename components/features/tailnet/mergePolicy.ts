/**
 * Adds the fleet's rules to a policy text. Everything else is unchanged, including comments and spacing. Merging again
 * gives the same text, and reformatting alone causes no change.
 */

import { type Node } from "jsonc-parser";
import { type FleetId } from "../../../hosts/plan/fleetId";
import { append, isMarked, markFor, markOf, moveMark, inlineJson, removeEntry } from "./edit";
import {
  canonical,
  parseHujson,
  placeOf,
  PolicyTextError,
  rejectDuplicates,
  section,
  jsonValueOf,
} from "./hujson";

/** A rule or a test, with its reason for the comment. */
export interface OwnedEntry {
  readonly why: string;
  readonly value: Readonly<Record<string, unknown>>;
}

/** Sections that are lists, in the order in which they are added. */
export const LISTS = ["grants", "ssh", "tests", "sshTests"] as const;
export type ListName = (typeof LISTS)[number];

/**
 * Holds the entries that one fleet owns in the tailnet's policy. In the text, a `p2p-fleet:` comment marks each rule.
 */
export interface OwnedPolicy extends Readonly<Record<ListName, readonly OwnedEntry[]>> {
  readonly fleetId?: FleetId;
  /** Tags and their owners, who may assign them to devices. */
  readonly tagOwners: Readonly<Record<string, readonly string[]>>;
}

/**
 * Adds the fleet's missing entries to the text, and removes its outdated ones.
 * @param name of the text in messages
 * @throws PolicyTextError when the text is invalid
 */
export function mergePolicy(text: string, fleetPolicy: OwnedPolicy, name: string): string {
  const textWithOwners = Object.entries(fleetPolicy.tagOwners).reduce(
    (result, [tag, owners]) => mergeTag(result, tag, owners, name),
    text,
  );
  return LISTS.reduce((result, list) => mergeList(result, list, fleetPolicy, name), textWithOwners);
}

/** Adds a tag's owners, and keeps its other ones. Tags are never removed, because devices may have them. */
function mergeTag(text: string, tag: string, owners: readonly string[], name: string): string {
  const root = parseHujson(text, name);
  const tags = section(root, "tagOwners", "object", name);
  const line = `${JSON.stringify(tag)}: ${inlineJson(owners)}`;
  if (tags) rejectDuplicates(text, tags, name, "tagOwners.");
  if (!tags) return append(text, root, [`"tagOwners": {\n  ${line},\n}`]);
  const property = (tags.children ?? []).find(({ children }) => children?.[0]?.value === tag);
  const list = property?.children?.[1];
  if (!list) return append(text, tags, [line]);
  if (list.type !== "array") throw new PolicyTextError(`${name}: tagOwners.${tag} is not an array`);
  const present = jsonValueOf(list) as unknown[];
  const missing = owners.filter((owner) => !present.includes(owner));
  return append(
    text,
    list,
    missing.map((owner) => JSON.stringify(owner)),
  );
}

function mergeList(text: string, key: ListName, fleetPolicy: OwnedPolicy, name: string): string {
  const { [key]: wanted, fleetId } = fleetPolicy;
  const root = parseHujson(text, name);
  const list = section(root, key, "array", name);
  if (!list) {
    if (wanted.length === 0) return text;
    const withSection = append(text, root, [`"${key}": []`]);
    return mergeList(withSection, key, fleetPolicy, name);
  }
  const misplacedIndex = firstMisplaced(text, list, wanted, fleetId);
  if (misplacedIndex !== undefined)
    return mergeList(moveMark(text, list, misplacedIndex), key, fleetPolicy, name);
  const surplusIndex = firstSurplus(text, list, wanted, fleetId);
  if (surplusIndex !== undefined)
    return mergeList(removeEntry(text, list, surplusIndex, fleetId), key, fleetPolicy, name);
  // An entry with the same meaning is enough, whoever wrote it.
  const present = (list.children ?? []).map((entry) => canonical(jsonValueOf(entry)));
  const missing = wanted.filter(({ value }) => !present.includes(canonical(value)));
  return append(
    text,
    list,
    missing.map(({ why, value }) => `// ${markFor(fleetId)} ${why}\n${inlineJson(value)}`),
  );
}

/** Returns the index of an entry that was inserted between our mark and its entry. */
function firstMisplaced(
  text: string,
  list: Node,
  wanted: readonly OwnedEntry[],
  fleetId: FleetId,
): number | undefined {
  const entries = list.children ?? [];
  const values = entries.map((entry) => canonical(jsonValueOf(entry)));
  const index = entries.findIndex((_, place) => {
    const mark = markOf(text, list, place, fleetId);
    if (mark === undefined || markOf(text, list, place + 1, fleetId) !== undefined) return false;
    const markedEntry = wanted.find(({ why }) => mark === why);
    const value = markedEntry && canonical(markedEntry.value);
    return value !== undefined && values[place] !== value && values[place + 1] === value;
  });
  return index === -1 ? undefined : index;
}

/** Returns the index of a marked entry that is no longer wanted or is duplicated. */
function firstSurplus(
  text: string,
  list: Node,
  wanted: readonly OwnedEntry[],
  fleetId: FleetId,
): number | undefined {
  const values = new Set(wanted.map(({ value }) => canonical(value)));
  const seen = new Set<string>();
  const index = (list.children ?? []).findIndex((entry, place) => {
    const value = canonical(jsonValueOf(entry));
    const isSurplus =
      isMarked(text, list, place, fleetId) && (!values.has(value) || seen.has(value));
    seen.add(value);
    return isSurplus;
  });
  return index === -1 ? undefined : index;
}

/** Returns notes about other owners of our tags, who can make any device count as a node of the fleet. */
export function otherOwners(text: string, fleetPolicy: OwnedPolicy, name: string): string[] {
  const tags = section(parseHujson(text, name), "tagOwners", "object", name)?.children ?? [];
  return tags.flatMap(({ offset, children = [] }) => {
    const [key, list] = children;
    const tag = String(key?.value);
    const ours = Object.hasOwn(fleetPolicy.tagOwners, tag) ? fleetPolicy.tagOwners[tag] : undefined;
    const owners = list?.type === "array" ? (jsonValueOf(list) as unknown[]).map(String) : [];
    const others = owners.filter((owner) => ours !== undefined && !ours.includes(owner));
    if (others.length === 0) return [];
    const place = placeOf(text, offset, name);
    return [
      `${place}: ${others.join(", ")} may give ${tag} to any device, which the policy then treats as a node of the fleet. That is kept: name them in p2p:tailnet.policy.owners, or remove them there`,
    ];
  });
}

/** Returns the entries of a policy that have the fleet's mark. */
export function markedFleetPolicy(text: string, name: string, fleetId: FleetId): OwnedPolicy {
  const root = parseHujson(text, name);
  const entriesOf = (key: ListName): OwnedEntry[] => {
    const list = section(root, key, "array", name);
    return (list?.children ?? []).flatMap((entry, index) => {
      const why = list && markOf(text, list, index, fleetId);
      return why === undefined
        ? []
        : [{ why, value: Object(jsonValueOf(entry)) as OwnedEntry["value"] }];
    });
  };
  const lists = Object.fromEntries(LISTS.map((key) => [key, entriesOf(key)]));
  return { fleetId, tagOwners: {}, ...(lists as Record<ListName, OwnedEntry[]>) };
}
