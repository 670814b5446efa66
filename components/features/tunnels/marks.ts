/**
 * Reads the marks that runs leave on their objects. A mark proves the fleet's secret and ID, but not the stack, because
 * settings can be copied. `owner.ts` decides that. Pure.
 * Example: the record `gpu-1.example.com` has a comment that is derived from our secret, so its mark is `this-fleet`. A
 * record that the team has made has `none`.
 * Rules: components/features/tailnet/ownership/README.md
 */

import { entryHostname, tunnelHostname } from "../../../hosts/plan/tunnelNames";
import { type FleetPlan } from "../../../hosts/plan/types";
import { type CloudflareSettings } from "../../fleet/settings/features/tunnels";
import { ENTRY_KEY, nodeKey } from "../../fleet/state/tunnels";
import { type FoundRecord } from "./api";
import { recordComment } from "./survey";
import { ownerMark, tunnelSecret } from "./token";

export type Mark = "this-fleet" | "other-fleet" | "none";

export interface MarkedFleet {
  readonly settings: Pick<
    CloudflareSettings,
    "accountId" | "zone" | "hostname" | "entry" | "tokenGeneration"
  >;
  /** The marks and the tunnels' secrets are derived from this. */
  readonly secret: string;
  /** The plan of the whole fleet, with the hosts of all shards. @default no hosts */
  readonly plan?: FleetPlan;
  /** Further hosts that the stack has or has had. @default none */
  readonly names?: readonly string[];
}

/** Returns the suffix of the names of the fleet's Access objects. */
export const accessMark = ({ secret, settings }: MarkedFleet): string =>
  ownerMark(secret, `access ${settings.zone}`);

export function markOfAccess({ name }: { readonly name: string }, fleet: MarkedFleet): Mark {
  if (!/^p2p .+ [0-9a-f]{8}$/.test(name)) return "none";
  return name.endsWith(` ${accessMark(fleet)}`) ? "this-fleet" : "other-fleet";
}

export function markOfRecord({ name, comment }: FoundRecord, { secret }: MarkedFleet): Mark {
  if (!comment?.startsWith("p2p-fleet ")) return "none";
  return comment === recordComment(secret, name.toLowerCase()) ? "this-fleet" : "other-fleet";
}

/** At most this many generations of a tunnel's secret are recognized. */
const GENERATIONS = 20;

/** Returns the secrets that runs may have given a tunnel. An interrupted run may have been one generation ahead. */
export function secretsOf(key: string, { secret, settings }: MarkedFleet): string[] {
  const newest = settings.tokenGeneration + 1;
  return Array.from({ length: Math.min(newest, GENERATIONS) }, (_, age) =>
    tunnelSecret(secret, key, newest - age),
  );
}

/** Returns the key for which the fleet derives a tunnel's secret; undefined if the secret is not the fleet's. */
export function keyOfSecret(found: string, name: string, fleet: MarkedFleet): string | undefined {
  const { settings, plan, names = [] } = fleet;
  const [before = "", after = ""] = tunnelHostname("*", null, settings)?.split("*") ?? [];
  const inTemplate = name.slice(before.length, name.length - after.length);
  const nodes = [inTemplate, name.split(".")[0] ?? "", ...names, ...(plan?.hosts.keys() ?? [])];
  return [ENTRY_KEY, ...nodes.map(nodeKey)].find((key) => secretsOf(key, fleet).includes(found));
}

/** Returns the key for the DNS name of the entry and of each host in the inventory, deployed or not. */
export function keysByName({ plan, settings }: MarkedFleet): Map<string | null, string> {
  const keys = new Map([[entryHostname(settings), ENTRY_KEY]]);
  for (const host of plan?.hosts.values() ?? []) {
    const isDeployed = host.action === "deploy";
    const name = tunnelHostname(host.name, isDeployed ? host.addresses.cloudflare : null, settings);
    if (isDeployed || !keys.has(name)) keys.set(name, nodeKey(host.name));
  }
  return keys;
}
