/** Names the keys that change in the daemons' copy of the inventory. Pure. */

import { isDeepStrictEqual } from "node:util";
import { parse } from "yaml";
import { type PlainMapping } from "../../../hosts/mapping";
import { shownValue } from "../../fleet/plan/hideSecrets";
import { type Change, type PlanEntry } from "../../fleet/plan/types";
import { differences } from "../../fleet/plan/values";
import { entries } from "./entries";
import { textOf } from "./properties";
import { type Declaration } from "./types";

/** We write these keys into the entry of every deployed host, so they come and go with its status. */
const GENERATED = ["tailscale_ip", "ssh_user", "ringrift_path"];

const meanings = new Map<string, PlainMapping>();

/** Parses a copy as the daemon does. Neither comments nor the order of hosts and voters matter. */
export function meaningOf(copy: string): PlainMapping {
  const revive = (key: unknown, value: unknown): unknown =>
    key === "p2p_voters" && Array.isArray(value) ? [...(value as unknown[])].sort() : value;
  const options = {
    version: "1.1",
    uniqueKeys: false,
    maxAliasCount: -1,
    logLevel: "silent",
  } as const;
  if (!meanings.has(copy)) meanings.set(copy, Object(parse(copy, revive, options)) as PlainMapping);
  return meanings.get(copy) ?? {};
}

/** Returns whether the team has edited a host's entry, or this key of it. */
export function isEdited(
  host: string,
  before: Declaration,
  after: Declaration,
  key?: string,
): boolean {
  const [old, now] = [before, after].map(({ inventory }) => {
    const entry = (inventory.root as { hosts?: Record<string, PlainMapping | null> }).hosts?.[host];
    return key === undefined ? entry : entry?.[key];
  });
  return !isDeepStrictEqual(old, now);
}

/** @param leaving these hosts have a sentence of their own, like those that join */
export function inventoryEntries(
  before: Declaration,
  after: Declaration,
  leaving: readonly string[],
): PlanEntry[] {
  if (before.copy === null || after.copy === null || after.hosts.size === 0) return [];
  const { hosts: oldHosts, ...oldRest } = meaningOf(before.copy);
  const { hosts: newHosts, ...newRest } = meaningOf(after.copy);
  const [old, now] = [Object(oldHosts) as PlainMapping, Object(newHosts) as PlainMapping];
  const ofHost = (host: string): (Change | string | false)[] => {
    if (!(host in old)) return [!after.hosts.has(host) && "its entry is added"];
    if (!(host in now)) return [!leaving.includes(host) && "its entry is removed"];
    const isSwitched = before.plan.hosts.get(host)?.action !== after.plan.hosts.get(host)?.action;
    return keyChanges(old[host], now[host], "").filter(
      ({ name = "" }) =>
        !isSwitched || !GENERATED.includes(name) || isEdited(host, before, after, name),
    );
  };
  return [
    ...entries("inventory", undefined, keyChanges(oldRest, newRest, "")),
    ...Object.keys({ ...old, ...now }).flatMap((host) => entries("inventory", host, ofHost(host))),
  ];
}

const isCollection = (value: unknown): value is object =>
  typeof value === "object" && value !== null && !(value instanceof Date);

const isPlainList = (value: unknown): value is unknown[] =>
  Array.isArray(value) && !value.some(isCollection);

function keyChanges(old: unknown, now: unknown, name: string): Change[] {
  if (isDeepStrictEqual(old, now)) return [];
  if (isPlainList(old) && isPlainList(now)) return [{ name, text: listChange(old, now, name) }];
  const [oldParts, newParts] = [partsOf(old, name), partsOf(now, name)];
  const inside = Object.keys({ ...oldParts, ...newParts }).flatMap((key) =>
    keyChanges(oldParts?.[key], newParts?.[key], key),
  );
  const [was, is] = [oldParts ? undefined : old, newParts ? undefined : now];
  // Quotes are all that tells the text "70" from the number.
  const show = textOf(was) === textOf(is) ? (value: unknown) => JSON.stringify(value) : textOf;
  return [...differences({ [name]: show(was) }, { [name]: show(is) }), ...inside];
}

/** Returns the values inside a mapping, or a list of mappings, by their whole names. Other values have no parts. */
function partsOf(value: unknown, name: string): PlainMapping | undefined {
  if (!isCollection(value) || isPlainList(value) || Object.keys(value).length === 0)
    return undefined;
  const nameOf = (key: string) =>
    Array.isArray(value) ? `${name}[${key}]` : name ? `${name}.${key}` : key;
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [nameOf(key), item]));
}

function listChange(old: readonly unknown[], now: readonly unknown[], name: string): string {
  const only = (sign: string, items: readonly unknown[], others: readonly unknown[]) =>
    items
      .filter((item) => !others.some((other) => isDeepStrictEqual(item, other)))
      .map((item) => sign + shownValue(name, textOf(item)));
  const changed = [...only("-", old, now), ...only("+", now, old)];
  return changed.join(" ") || [old, now].map((list) => shownValue(name, textOf(list))).join(" → ");
}
