/** Parses the HTTP proxy that is set in `p2p:proxy`, or in a host's `p2p_proxy`. */

export const PROXY_EXPECTED = "system, none, or an address such as http://proxy.example.com:3128";

/**
 * Masks a proxy's login for messages. `maskLogins` would miss it, because a proxy is often written without a scheme.
 */
export function maskProxyLogin(value: unknown): unknown {
  return typeof value === "string" ? value.replace(/^(\w+:\/\/)?.*@/s, "$1****@") : value;
}

/** Returns `system`, `none` or `http://host:port`. Any other value gives undefined, as does a URL with credentials. */
export function readProxy(text: string): string | undefined {
  const value = text.trim().toLowerCase();
  if (value === "system") return value;
  if (["none", "off", "false"].includes(value)) return "none";
  if (!/^http:\/\/[\w.:[\]-]+\/?$/.test(value) || !URL.canParse(value)) return undefined;
  const { hostname, port } = new URL(value);
  // Without a port, curl would take 1080 and the other programs 80.
  return `http://${hostname}:${port || 80}`;
}
