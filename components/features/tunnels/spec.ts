/**
 * Defines a tunnel's wanted state. Registration, the calls to the API and `fleet diff` take it from here, and a run
 * stores it, so that the next one can tell drift from a changed setting. Pure.
 */

import { type CloudflareSettings } from "../../fleet/settings/features/tunnels";
import { ENTRY_KEY, nodeKey, type RememberedTunnel } from "../../fleet/state/tunnels";
import { type IngressRule, ingressRules } from "./ingress";
import { type TunnelPlan } from "./plan";

export interface TunnelSpec {
  /** The DNS name, which is also the tunnel's name. */
  readonly hostname: string;
  readonly port: number;
  readonly paths: CloudflareSettings["paths"];
}

/** Returns the wanted state of each planned tunnel by its key. */
export function wantedSpecs(
  plan: TunnelPlan,
  settings: CloudflareSettings,
): Map<string, TunnelSpec> {
  const specs = new Map<string, TunnelSpec>();
  for (const [node, tunnel] of plan.nodes) specs.set(nodeKey(node), specOf(tunnel, settings));
  if (plan.entry) specs.set(ENTRY_KEY, specOf(plan.entry, settings));
  return specs;
}

/** Returns the spec of a planned or stored tunnel. The settings supply what it does not state. */
export function specOf(
  { hostname, port, paths }: Pick<RememberedTunnel, keyof TunnelSpec>,
  settings: CloudflareSettings,
): TunnelSpec {
  return { hostname, port, paths: paths ?? settings.paths };
}

export function rulesOf({ hostname, port, paths }: TunnelSpec): IngressRule[] {
  return ingressRules(hostname, port, paths);
}

/** Opens every URL path if there are forwarders, which use them all and accept only nodes of the fleet. */
export function tunnelSettings(
  given: CloudflareSettings,
  hasForwarders: boolean,
): CloudflareSettings {
  return hasForwarders ? { ...given, paths: "all" } : given;
}
