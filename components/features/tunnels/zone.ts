/** Finds the fleet's zone, and decides whether it can serve tunnels. */

import { isInZone } from "../../../hosts/plan/tunnelNames";
import { type CloudflareApi, type FoundZone } from "./api";
import { type CloudflareObstacle, unlessHidden } from "./http";

export interface WantedZone {
  readonly accountId: string;
  readonly zone: string;
  readonly zoneId: string | null;
}

/**
 * Returns the zone, or undefined if the token sees none of that name. A stack that states the zone's ID needs no right
 * to read the zone, and then learns nothing more about it.
 */
export async function findZone(
  api: CloudflareApi,
  wanted: WantedZone,
): Promise<FoundZone | undefined> {
  const { zone: name, zoneId: id } = wanted;
  if (id !== null) return (await unlessHidden(api.zone(id))) ?? { id, name };
  // Several accounts may have a zone of one name, as while a domain moves between them.
  const zones = await api.zones(name);
  return zones.find(({ account }) => account?.id === wanted.accountId) ?? zones[0];
}

/** Returns why no request would get from the zone's names to the account's tunnels; undefined if nothing prevents it. */
export function zoneObstacle(
  found: FoundZone,
  { accountId, zone }: WantedZone,
): CloudflareObstacle | undefined {
  const { name, status = "active", name_servers: servers = [] } = found;
  const owner = found.account?.id ?? accountId;
  if (!isInZone(zone, name))
    return {
      problem: `p2p:cloudflare.zoneId is the ID of ${name}, not of ${zone}`,
      remedy: "remove zoneId, so that the zone is looked up by its name",
    };
  if (owner !== accountId)
    return {
      problem: `the zone ${name} belongs to another account than the tunnels`,
      remedy: `set p2p:cloudflare.accountId to ${owner}, or choose a zone of the account ${accountId}`,
    };
  if (status !== "active")
    return {
      problem: `the zone ${name} is ${status}, so Cloudflare does not serve its names`,
      remedy: `finish its setup in Cloudflare's dashboard${servers.length > 0 ? `, with the name servers ${servers.join(" and ")} at your registrar` : ""}`,
    };
  if (found.paused)
    return {
      problem: `the zone ${name} is paused, so its names lead to no tunnel`,
      remedy: "enable Cloudflare again on the zone's Overview page in the dashboard",
    };
  return undefined;
}

/**
 * Returns the manual step that a zone needs if another provider serves its DNS. No API shows whether it has been done.
 */
export function zoneCaveat({ name, type }: FoundZone): CloudflareObstacle | undefined {
  if (type !== "partial") return undefined;
  return {
    problem: `another provider serves the DNS of ${name}, so the stack's records alone do not publish a name`,
    remedy: "give each tunnel's NAME a CNAME record to NAME.cdn.cloudflare.net there",
  };
}
