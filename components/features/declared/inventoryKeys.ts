/** Names the keys that change in the daemons' copy of the inventory. Pure. */

import { isDeepStrictEqual } from "node:util";
import { parse } from "yaml";
import { type PlainMapping } from "../../../hosts/mapping";
import { type Change, type PlanEntry } from "../../fleet/common/planTypes";
import { keyChanges } from "../../fleet/plan/keyChanges";
import { entries } from "./entries";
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
  return meanings.getOrInsertComputed(
    copy,
    () => Object(parse(copy, revive, options)) as PlainMapping,
  );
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
