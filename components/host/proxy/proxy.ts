/** Decides which proxy a host is told to use. The host finds its own system-wide one. Pure. */

import { encodeLogin, type UrlLogin, splitLogins } from "../../../hosts/logins";
import { type DeployHostPlan, type FleetPlan } from "../../../hosts/plan/types";
import { readProxy } from "../../../hosts/proxy";

/** payload/agent/network/proxy.py reads this. */
export interface ProxySpec {
  /** `system`, `none`, or an address without its login. */
  readonly use: string;
  /** Where `use` comes from, for messages. */
  readonly setting: string;
  readonly noProxy: readonly string[];
  /** Only downloads bypass the proxy for these addresses, so that a new host restarts no service. @default none */
  readonly fleet?: readonly string[];
}

/** A probe compares the host's proxy with this. It is secret, and in no resource. */
export interface ProxyRequest extends ProxySpec {
  readonly login?: UrlLogin;
}

export interface FleetProxy {
  readonly proxy: string | null;
  readonly noProxy: readonly string[];
  /** The logins of `p2p:proxyLogins` and `p2p:proxy`. */
  readonly logins: readonly UrlLogin[];
}

/** Returns a host's proxy with its login, or undefined if nothing differs from the default. */
export function proxyOf(
  host: Pick<DeployHostPlan, "proxy">,
  { proxy, noProxy, logins }: FleetProxy,
): ProxyRequest | undefined {
  const use = host.proxy ?? readProxy(proxy ?? "system") ?? "system";
  if (use === "system" && noProxy.length === 0) return undefined;
  const login = logins.find(({ address }) => readProxy(address) === use);
  const setting = host.proxy === undefined ? "p2p:proxy" : "p2p_proxy";
  return { use, setting, noProxy, ...(login ? { login } : {}) };
}

/** Parses `p2p:proxyLogins`. Returns undefined unless every word is a proxy's address with a login. */
export function readProxyLogins(text: string): UrlLogin[] | undefined {
  const words = text.split(/\s+/).filter(Boolean);
  const logins = words.flatMap((word) => splitLogins(encodeLogin(word)).logins);
  const isValid = logins.every(({ address }) => readProxy(address) !== undefined);
  return isValid && logins.length === words.length ? logins : undefined;
}

/** Returns the names and addresses of the fleet's machines. Those of the tailnet bypass every proxy anyway. */
export function fleetAddresses({ hosts }: Pick<FleetPlan, "hosts">): string[] {
  const all = [...hosts.values()].flatMap((host) =>
    host.action === "deploy" ? [host.connection.host, host.addresses.direct ?? []].flat() : [],
  );
  return [...new Set(all.map((address) => address.toLowerCase()))].sort();
}
