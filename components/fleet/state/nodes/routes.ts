/** Lists the paths to a node with the addresses that others dial, in the order in which they are tried. */

import { hostPort } from "../../../../hosts/plan/addresses";
import { type Broker } from "../../../../hosts/plan/mailboxes";
import { type DeployHostPlan, type PathKind } from "../../../../hosts/plan/types";
import { type Route } from "../hosts";

export type { Route };

/** Known addresses that are not in the inventory. */
export interface KnownAddresses {
  /** https addresses of this stack's tunnels, by node. */
  readonly nodes: Readonly<Record<string, string>>;
  readonly entry: string | null;
  /** True if this stack joins the hosts to the tailnet: forwarders find them there by name and tag. */
  readonly joins?: boolean;
  /** True if the inventory states the order of paths, which then holds for files too. */
  readonly statesMethods?: boolean | undefined;
  /** The kind of broker that the relays run, if they are not path forwarders. */
  readonly broker?: Broker | null;
  /** Tailnet addresses of joined hosts, by node; an address in the inventory takes precedence. */
  readonly devices?: Readonly<Record<string, string>>;
}

/** Returns a host's address for each path, or null if the path does not exist. */
export function knownAddresses(host: DeployHostPlan, known: KnownAddresses) {
  return {
    tailscale: host.addresses.tailscale ?? known.devices?.[host.name] ?? null,
    cloudflare: known.nodes[host.name] ?? host.addresses.cloudflare,
    direct: host.addresses.direct,
  };
}

/** Returns whether a provider's port mapping leads to the host's forwarder. */
export function isMapped({ directPort, networkPort }: DeployHostPlan): boolean {
  return directPort !== networkPort;
}

/**
 * Returns the host's paths that have an address.
 * @param methods the fleet's order; with path forwarders the host's own takes precedence
 */
export function routesTo(
  host: DeployHostPlan,
  methods: readonly PathKind[],
  known: KnownAddresses,
): Route[] {
  const { tailscale, cloudflare, direct } = knownAddresses(host, known);
  const addresses = {
    tailscale: tailscale && hostPort(tailscale, host.networkPort),
    cloudflare,
    direct: direct && hostPort(direct, host.directPort),
  };
  const order = (host.forwarded ? host.methods : null) ?? methods;
  return order.flatMap((path) => {
    const address = path === "relay" || path === "none" ? null : addresses[path];
    return address === null ? [] : [{ path, address } as Route];
  });
}
