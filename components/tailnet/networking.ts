/** Decides how a host dials into the tailnet: by a TUN device, through a proxy, or not at all. Pure. */

import { PROXY, proxyVariables } from "../../hosts/plan/environment";
import { type DeployHostPlan, type Networking } from "../../hosts/plan/types";
import { isForeign, type Machine } from "../host/machine";

/** Chooses a TUN device if one can be opened. Before the first probe, the inventory's value decides. */
export function networkingOf(
  host: DeployHostPlan,
  machine: Pick<Machine, "tun"> | undefined,
): Networking {
  if (!machine) return host.networking;
  return machine.tun ? "tun" : "userspace";
}

function withoutProxy({ environment }: DeployHostPlan): Record<string, string> {
  return Object.fromEntries(
    Object.entries(environment).filter(([name]) => !(name in proxyVariables(PROXY))),
  );
}

/** Returns a host's plan with the networking that the probe found, whatever the inventory says. */
export function withNetworking(host: DeployHostPlan, machine: Machine | undefined): DeployHostPlan {
  const networking = networkingOf(host, machine);
  return networking === host.networking
    ? host
    : { ...host, networking, environment: withoutProxy(host) };
}

/**
 * Returns how the host's own tailscaled was started, if the node uses that one.
 * @param isManaged true with `p2p:tailnet`, which brings our tailscaled unless the host's answers on the usual socket
 */
export function ownMode(
  machine: Machine | undefined,
  isManaged: boolean,
): Machine["ownTailscaled"] {
  return !isManaged || isForeign(machine) ? machine?.ownTailscaled : undefined;
}

/** Returns whether the daemon itself would have to dial into the tailnet, and cannot. */
export function lacksProxy(
  host: DeployHostPlan,
  machine: Machine | undefined,
  isManaged: boolean,
): boolean {
  const mode = ownMode(machine, isManaged);
  return !host.forwarded && mode?.userspace === true && mode.socks === null;
}

/**
 * Returns a host's plan, corrected by its own tailscaled's arguments. A daemon changes only if the plan is wrong about its proxy.
 * @param offTailnet returns the host's plan with its peers' other addresses
 */
export function withOwnTailscaled(
  host: DeployHostPlan,
  mode: Machine["ownTailscaled"],
  offTailnet: () => DeployHostPlan,
): DeployHostPlan {
  if (!mode) return host;
  if (host.forwarded) return { ...host, networking: mode.userspace ? "userspace" : "tun" };
  const needsProxy = mode.userspace && host.addresses.tailscale !== null;
  if (host.networking === "tun" ? !needsProxy : mode.socks === PROXY) return host;
  if (mode.socks !== null)
    return { ...host, environment: { ...host.environment, ...proxyVariables(mode.socks) } };
  const direct = mode.userspace ? { ...offTailnet(), networking: host.networking } : host;
  return { ...direct, environment: withoutProxy(direct) };
}
