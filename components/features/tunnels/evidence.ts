/**
 * Collects the evidence by which `owner.ts` decides whose a tunnel is, if the stack has not stored its ID. The tunnel's
 * secret shows whether a stack with our settings has made it, and the tokens on our hosts show whether we run it.
 * Example: prod has lost its state, and finds gpu-1's tunnel connected. This reads that tunnel's secret from the API,
 * and asks the hosts for the digests of their tokens.
 * Rules: components/features/tailnet/ownership/README.md
 */

import { type DeployHostPlan } from "../../../hosts/plan/types";
import { type Facts } from "../../host/facts";
import { type CloudflareApi, type FoundTunnel } from "./api";
import { decideOwners, isKnownInZone, type TunnelEvidence } from "./owner";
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
  known: Omit<TunnelEvidence, "secrets" | "tokenDigests">,
  tunnels: readonly FoundTunnel[],
  askHosts?: AskHosts,
): Promise<TunnelEvidence> {
  // A tunnel that is configured by a local file is never ours, so its secret does not matter.
  const ids = tunnels.filter(({ config_src }) => config_src !== "local").map(({ id }) => id);
  const secrets = await readEach(ids, async (id) =>
    secretInToken(await api.tunnelToken(known.settings.accountId, id)),
  );
  const fromApi = { ...known, secrets, tokenDigests: new Map<string, string[]>() };
  const hosts = hostsToAsk(fromApi);
  if (!askHosts || hosts.length === 0) return fromApi;
  return { ...fromApi, tokenDigests: tokenDigestsByHost(await askHosts(hosts)) };
}

/**
 * Returns the hosts whose tokens can change a decision. Only a connected tunnel without a stored ID raises the question,
 * and the hosts that would run its connector answer it. A stack that may be a copy of another one asks all its hosts.
 */
function hostsToAsk(evidence: TunnelEvidence): DeployHostPlan[] {
  const inQuestion = [...decideOwners(evidence).unstored.values()].filter(hasConnector);
  if (inQuestion.length === 0) return [];
  const withLogin = [...(evidence.plan?.hosts.values() ?? [])]
    .filter((host) => host.action === "deploy")
    .filter(({ selfManaged }) => !selfManaged);
  if (!isKnownInZone(evidence)) return withLogin;
  const servers = new Set(inQuestion.flatMap((tunnel) => tunnel.servers));
  return withLogin.filter(({ name }) => servers.has(name));
}

/** Returns the digests of each host's tunnel tokens. A host counts only if all its tokens are known. */
function tokenDigestsByHost(answers: ReadonlyMap<string, Facts>): Map<string, string[]> {
  const byHost = new Map<string, string[]>();
  for (const [host, facts] of answers) {
    const files = [TUNNEL_TOKEN, ENTRY_TOKEN].flatMap((path) => facts.secrets[path] ?? []);
    const digests = files.flatMap(({ digest }) => digest ?? []);
    // A file that was edited, or that only root can see, may be any token.
    if (facts.elevated && digests.length === files.length) byHost.set(host, digests);
  }
  return byHost;
}
