/** Computes the desired tunnels and their host files for `fleet diff`, without contacting Cloudflare. */

import { textOf } from "../../../fleet/resources/secretText";
import { type Feature, type RunStart } from "../../../fleet/run/hooks";
import { ENTRY_KEY, nodeKey, nodeOfKey } from "../../../fleet/state/tunnels";
import { type DeclaredObject, type DeclaredObjects } from "../../declared/types";
import { P2P_PATH_PATTERN } from "../ingress";
import { type Secret, tunnelPart } from "../part";
import { planTunnels } from "../plan";
import { rulesOf, tunnelSettings, type TunnelSpec, wantedSpecs } from "../spec";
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
  if (!config.cloudflare || config.state === "absent") return {};
  const settings = tunnelSettings(config.cloudflare, Boolean(config.paths));
  const objects: Record<string, DeclaredObject> = {};
  for (const [key, spec] of wantedSpecs(planTunnels(shardPlan, settings), settings)) {
    const host = nodeOfKey(key);
    const Access = settings.access ? "on" : "off";
    const properties = { "DNS name": spec.hostname, ingress: describeRules(spec), Access };
    objects[host ? `tunnel ${host}` : "the entry's tunnel"] = { host, end: "deleted", properties };
  }
  return objects;
}

/** Describes every ingress rule but the last, which is the catch-all rule. */
function describeRules(spec: TunnelSpec): string {
  const rules = rulesOf(spec).map(({ hostname = "*", service, path }) => {
    const target = hostname === spec.hostname ? service : `${hostname} to ${service}`;
    return path ? `${target} for ${path === P2P_PATH_PATTERN ? "the P2P paths" : path}` : target;
  });
  return rules.slice(0, -1).join(", ");
}
