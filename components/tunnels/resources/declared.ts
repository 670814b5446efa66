/** Computes the desired tunnels and their host files for `fleet diff`, without contacting Cloudflare. */

import { type DeclaredObject, type DeclaredObjects } from "../../declared/types";
import { type Feature, type RunStart } from "../../fleet/resources/feature";
import { textOf } from "../../fleet/resources/secretText";
import { ENTRY_KEY, nodeKey } from "../../fleet/state/tunnels";
import { ingressRules } from "../ingress";
import { type Secret, tunnelPart } from "../part";
import { planTunnels } from "../plan";
import { secretOfFleet, contentDigest, tunnelSecret } from "../token";

export const declaredTunnels: Feature = async ({ config, plan }) => {
  const { cloudflare: settings, cloudflareSecret, mirror } = config;
  if (!settings || !cloudflareSecret) return {};
  const { nodes, entry } = planTunnels(plan, settings);
  const secret = secretOfFleet(await textOf(cloudflareSecret), plan.fleetId);
  // The real tokens need data from Cloudflare, so the diff uses placeholders. A placeholder's digest changes with
  // the settings that would change the real token.
  const placeholder = (content: string): Secret => ({
    content,
    digest: contentDigest(secret, settings.accountId + content),
  });
  const tokenOf = (key: string) => placeholder(tunnelSecret(secret, key, settings.tokenGeneration));
  return {
    part: ({ name, connection, container }) =>
      plan.hosts.has(name)
        ? tunnelPart({
            ...settings.cloudflared,
            mirror,
            container,
            protocol: settings.protocol,
            user: connection.user,
            token: nodes.has(name) ? tokenOf(nodeKey(name)) : undefined,
            entryToken: entry?.nodes.includes(name) ? tokenOf(ENTRY_KEY) : undefined,
            accessToken: settings.access
              ? placeholder(String(settings.access.generation))
              : undefined,
          })
        : undefined,
  };
};

export function tunnelObjects({ config, shardPlan }: RunStart): DeclaredObjects {
  const { cloudflare: settings } = config;
  if (!settings || config.state === "absent") return {};
  const { nodes, entry } = planTunnels(shardPlan, settings);
  const tunnel = (hostname: string, port: number, host?: string): DeclaredObject => {
    const [rule] = ingressRules(hostname, port, config.paths ? "all" : settings.paths);
    const ingress = `${rule?.service}${rule?.path ? " for the P2P paths" : ""}`;
    return {
      host,
      end: "deleted",
      properties: { "DNS name": hostname, ingress, Access: settings.access ? "on" : "off" },
    };
  };
  return Object.fromEntries([
    ...[...nodes.values()].map(
      ({ node, hostname, port }) => [`tunnel ${node}`, tunnel(hostname, port, node)] as const,
    ),
    ...(entry ? [["the entry's tunnel", tunnel(entry.hostname, entry.port)] as const] : []),
  ]);
}
