/**
 * Tailscale's provider replaces the whole DNS configuration, of which our settings cover only a part. This compares the
 * tailnet's DNS settings with the wanted ones, and decides when and what to write. Pure.
 * Example: somebody changes a nameserver and adds split DNS in the admin console. The run restores the nameserver, and
 * keeps the split DNS.
 * Rules: components/features/tailnet/README.md#dns
 */

import { canonicalIPv6 } from "../../../hosts/fields";
import { type DnsSettings, type DnsState } from "../../fleet/state/tailnet";

/** A nameserver in the API's format. */
export interface Nameserver {
  readonly address: string;
  readonly useWithExitNode: boolean;
}

/** The tailnet's whole DNS configuration, including what `p2p:tailnet.dns` does not cover. */
export interface LiveDns extends DnsSettings {
  /** Nameservers for single domains. */
  readonly splitDns: Readonly<Record<string, readonly Nameserver[]>>;
  /** Nameservers that stay in use while an exit node is selected. */
  readonly withExitNode: readonly string[];
}

/** Describes each setting that differs, from its present to its wanted value, as in `nameservers 192.0.2.53 → 192.0.2.99`. */
export function dnsDifferences(settings: DnsSettings, live: DnsSettings): string[] {
  return (Object.keys(settings) as (keyof DnsSettings)[]).flatMap((key) => {
    const [want, is] = [normalized(settings[key]), normalized(live[key])];
    return want === is ? [] : [`${key} ${is} → ${want}`];
  });
}

/** Normalizes a value like the API: canonical addresses, lower-case names without a final dot, no duplicates. */
function normalized(value: boolean | readonly string[]): string {
  if (typeof value === "boolean") return String(value);
  return [...new Set(value.map(plain))].join(",") || "none";
}

function plain(name: string): string {
  return canonicalIPv6(name) ?? name.toLowerCase().replace(/\.$/, "");
}

/** The whole configuration for the provider's resource, which replaces all of it. */
export interface DnsConfiguration {
  readonly magicDns: boolean;
  readonly overrideLocalDns: boolean;
  readonly nameservers: { address: string; useWithExitNode?: boolean }[];
  readonly searchPaths: string[];
  readonly splitDns?: { domain: string; nameservers: Nameserver[] }[];
}

/**
 * Returns the whole configuration: the wanted settings, with everything else unchanged.
 * @param live null: it could not be read
 */
function wholeDns(settings: DnsSettings, live: LiveDns | null): DnsConfiguration {
  const withExitNode = new Set(live?.withExitNode.map(plain));
  const domains = Object.entries(live?.splitDns ?? {}).sort(([a], [b]) => (a < b ? -1 : 1));
  return {
    magicDns: settings.magicDns,
    overrideLocalDns: settings.overrideLocalDns,
    nameservers: settings.nameservers.map((address) => ({
      address,
      ...(withExitNode.has(plain(address)) && { useWithExitNode: true }),
    })),
    searchPaths: [...settings.searchPaths],
    ...(domains.length > 0 && {
      splitDns: domains.map(([domain, nameservers]) => ({
        domain,
        nameservers: [...nameservers],
      })),
    }),
  };
}

export interface DnsPlan {
  readonly configuration: DnsConfiguration;
  /** The resource's name ends with this. A new value replaces the resource, which writes the settings again. */
  readonly generation: string;
  /** True if the resource keeps its inputs. */
  readonly isKept: boolean;
  /** State for the next run. */
  readonly memory: DnsState;
}

/**
 * Plans the DNS resource. The engine only compares old and new inputs, so it does not see an edit in the admin console;
 * reverting one takes a new resource. Changed settings are a difference by themselves. If the tailnet has the wanted
 * settings, the resource stays, so edits of other settings (split DNS) cause no change.
 * @param live null: it could not be read
 */
export function planDns(
  settings: DnsSettings,
  live: LiveDns | null,
  last: DnsState | null,
  nonce: string,
): DnsPlan {
  const isEdited = live !== null && dnsDifferences(settings, live).length > 0;
  const isSameSettings = last?.wish ? dnsDifferences(settings, last.wish).length === 0 : false;
  const generation =
    isEdited && isSameSettings ? nonce.replace(/[^0-9TZ]/g, "") : (last?.generation ?? "");
  return {
    configuration: wholeDns(settings, live),
    generation,
    isKept: live === null || (!isEdited && isSameSettings),
    memory: { generation, wish: live === null ? (last?.wish ?? null) : settings },
  };
}

/** Returns a note about the custom settings that a write keeps; undefined if there are none. */
export function keptDnsNote({ configuration, isKept }: DnsPlan): string | undefined {
  const domains = (configuration.splitDns ?? []).map(({ domain }) => domain);
  const addresses = configuration.nameservers
    .filter(({ useWithExitNode }) => useWithExitNode)
    .map(({ address }) => address);
  const kept = [
    ...(domains.length > 0 ? [`split DNS for ${domains.join(", ")}`] : []),
    ...(addresses.length > 0 ? [`the use of ${addresses.join(", ")} with exit nodes`] : []),
  ];
  if (isKept || kept.length === 0) return undefined;
  return `the tailnet's DNS settings are written; kept as they are: ${kept.join("; ")}`;
}
