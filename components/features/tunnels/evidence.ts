/** Collects what `owner.ts` decides by. A stack that has stored all its IDs needs no request for that. */

import { type DeployHostPlan } from "../../../hosts/plan/types";
import { type Facts } from "../../host/facts";
import { type CloudflareApi, type FoundTunnel } from "./api";
import { decideOwners, type TunnelEvidence, hasStanding } from "./owner";
import { ENTRY_TOKEN, TUNNEL_TOKEN } from "./part";
import { hasConnector, readEach } from "./survey";
import { secretInToken } from "./token";

/** Returns the facts of the hosts that answer. */
export type AskHosts = (hosts: readonly DeployHostPlan[]) => Promise<ReadonlyMap<string, Facts>>;

/**
 * Adds the tunnels' secrets and the hosts' tokens to what is known. What cannot be read is left out.
 * @param tunnels are those whose secret is read, with one request each
 */
export async function gatherEvidence(
  api: CloudflareApi,
  known: Omit<TunnelEvidence, "secrets" | "held">,
  tunnels: readonly FoundTunnel[],
  askHosts?: AskHosts,
): Promise<TunnelEvidence> {
  const secrets = await readEach(
    tunnels.flatMap(({ id, config_src }) => (config_src === "local" ? [] : id)),
    async (id) => secretInToken(await api.tunnelToken(known.settings.accountId, id)),
  );
  const evidence = { ...known, secrets, held: new Map<string, string[]>() };
  const hosts = witnesses(evidence);
  if (!askHosts || hosts.length === 0) return evidence;
  for (const [host, facts] of await askHosts(hosts)) {
    const files = [TUNNEL_TOKEN, ENTRY_TOKEN].flatMap((path) => facts.secrets[path] ?? []);
    const digests = files.flatMap(({ digest }) => digest ?? []);
    // A file that was edited, or that only root can see, may be any token.
    if (facts.elevated && digests.length === files.length) evidence.held.set(host, digests);
  }
  return evidence;
}

/** Returns the hosts whose tokens can change a decision. */
function witnesses(evidence: TunnelEvidence): DeployHostPlan[] {
  const connected = [...decideOwners(evidence).unstored.values()].filter(hasConnector);
  const servers = new Set(connected.flatMap((tunnel) => tunnel.servers));
  const asksAll = connected.length > 0 && !hasStanding(evidence);
  return [...(evidence.plan?.hosts.values() ?? [])]
    .filter((host) => host.action === "deploy")
    .filter(({ name, selfManaged }) => !selfManaged && (asksAll || servers.has(name)));
}
