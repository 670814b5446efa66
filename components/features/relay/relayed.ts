/** Hosts that depend on a relay, and on which. */

export interface RelayedHost {
  readonly host: string;
  /** Relays over which others reach it, preferred first. */
  readonly relays: readonly string[];
}

/** Returns the items of a list such as `c2 (h1, h2), c3 (h2)`. */
export function describeRelayed(hosts: readonly RelayedHost[]): string[] {
  return hosts.map(({ host, relays }, index) => {
    const end = index < hosts.length - 1 ? "," : "";
    return `${host} (${relays.join(", ") || "no relay"})${end}`;
  });
}
