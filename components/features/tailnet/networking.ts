/**
 * Many containers have no TUN device, whatever the inventory says. This decides how a host dials into the tailnet: by a
 * TUN device, through a proxy, or not at all. Pure.
 * Example: the probe cannot open a TUN device on vast-1, so its tailscaled runs in userspace networking, with a proxy.
 * Rules: components/features/tailnet/README.md#joining
 */

import { PROXY, proxyVariables } from "../../../hosts/plan/environment";
import { type DeployHostPlan, type Networking } from "../../../hosts/plan/types";
import { isForeign, type Machine } from "../../host/machine";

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
 * Returns the networking mode of a tailscaled that the team has installed, or undefined if the node uses ours.
 * @param isManaged is true with `p2p:tailnet`, which installs our tailscaled unless the host already runs one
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
 * Adapts a host's plan to the tailscaled that the team has installed. The daemon's environment changes only if the plan
 * assumed the wrong proxy.
 * @param offTailnet returns a plan in which the host reaches its peers without the tailnet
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
