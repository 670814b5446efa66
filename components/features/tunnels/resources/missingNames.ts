/**
 * Finds the names that forwarders must not look up, because resolvers remember for up to 30 minutes that one is
 * missing.
 * Example: gpu-7's record could not be created. Forwarders get its URL only from the run that creates it, and can then
 * use it at once.
 * Rules: components/features/tunnels/README.md#ownership
 */

import { TUNNEL_DOMAIN } from "../make";
import { type TunnelsArgs } from "../runTypes";
import { type TunnelOwnership } from "./ownership";

/**
 * Returns the URLs of the planned names that lead to no tunnel.
 * @param published the names whose records this run has made or confirmed, or is about to
 */
export function missingUrls(
  { tunnels: { nodes, entry }, previous, others }: TunnelsArgs,
  { survey, outage }: TunnelOwnership,
  published: readonly string[],
): string[] {
  const namesWithRecord = survey
    ? survey.records.flatMap(({ name, content, proxied }) =>
        proxied !== false && content?.endsWith(TUNNEL_DOMAIN) ? name.toLowerCase() : [],
      )
    : Object.values(previous?.tunnels ?? {}).flatMap(({ hostname, record }) =>
        record === null ? [] : hostname,
      );
  const existing = new Set([...namesWithRecord, ...published]);
  // In a sharded fleet, the other stacks create their tunnels after the voters' stack has written the node list. So
  // their names count as missing only if the voters' stack cannot use Cloudflare and no name exists yet.
  const isStalled =
    outage !== undefined && existing.size === 0 && others?.accessToken === undefined;
  const elsewhere = isStalled ? (others?.tunnels.nodes.values() ?? []) : [];
  return [...nodes.values(), ...elsewhere, ...(entry ? [entry] : [])].flatMap(
    ({ hostname, url }) => (existing.has(hostname) ? [] : url),
  );
}
