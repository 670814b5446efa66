/** Warns when the fleet comes near Cloudflare's limits. */

import { MAX_REPLICAS } from "../../../hosts/plan/planFleet";
import { DOMAINS_PER_APPLICATION } from "./access";
import { type RecordUsage } from "./api";

/**
 * Limits of the account (developers.cloudflare.com/cloudflare-one/account-limits) and of the API
 * (developers.cloudflare.com/api/limits).
 */
const LIMITS = {
  tunnels: 1000,
  applications: 500,
  serviceTokens: 50,
  /** Length of a name in an application. */
  nameLength: 63,
  /** Requests of one user in five minutes; more are refused for five minutes. */
  calls: 1200,
} as const;

/**
 * One new tunnel takes this many requests: creating and importing the tunnel and its record, the update after the
 * import, and setting its rules.
 */
const CALLS_TO_MAKE = 6;

export interface TunnelCounts {
  readonly nodes: number;
  /** Nodes of the fleet's other stacks. @default none */
  readonly elsewhere?: number;
  /**
   * Counts the voters that could serve their shared tunnel (the entry), before Cloudflare's limit on connectors
   * applies.
   */
  readonly voters: number;
  readonly hasEntry: boolean;
  /** Number of Access applications; 0 without Access. */
  readonly applications: number;
  readonly serviceTokens: number;
  /** Names that Access protects. */
  readonly guarded: readonly string[];
  /** Number of tunnels to create, including the entry's. */
  readonly toMake: number;
  /** The zone's records and its quota (developers.cloudflare.com/dns/manage-dns-records); null: unknown. */
  readonly usage: RecordUsage | null;
}

/** Returns a warning for each limit that is exceeded, or of which the fleet uses nine tenths. */
export function limitWarnings(counts: TunnelCounts): string[] {
  const {
    nodes,
    elsewhere = 0,
    voters,
    hasEntry,
    applications,
    serviceTokens,
    guarded,
    toMake,
    usage,
  } = counts;
  const tunnels = nodes + (hasEntry ? 1 : 0);
  // Every run reads the rules of each existing tunnel.
  const calls = toMake * CALLS_TO_MAKE + (tunnels - toMake) + applications + serviceTokens;
  const tooLong = guarded.filter((name) => name.length > LIMITS.nameLength);
  return [
    ...tooLong.map(
      (name) =>
        `${name} has ${name.length} characters, and an Access application takes ${LIMITS.nameLength}: choose a shorter one with p2p_url`,
    ),
    ...near(tunnels + elsewhere, LIMITS.tunnels, "tunnels in an account"),
    ...near(applications, LIMITS.applications, "Access applications in an account"),
    ...near(serviceTokens, LIMITS.serviceTokens, "Access service tokens in an account"),
    ...(usage === null || usage.record_quota === null
      ? []
      : near(usage.record_usage + toMake, usage.record_quota, "DNS records in the zone")),
    ...(hasEntry && voters > MAX_REPLICAS
      ? [
          `${voters} voters could serve the entry, and a tunnel takes ${MAX_REPLICAS} connectors: ${voters - MAX_REPLICAS} of them do not`,
        ]
      : []),
    ...(calls > LIMITS.calls
      ? [
          `this run takes some ${calls} calls, and Cloudflare allows ${LIMITS.calls} in five minutes: add hosts in several runs, or expect this run to wait and a second one to be needed`,
        ]
      : []),
  ];
}

function near(count: number, limit: number, what: string): string[] {
  if (count > limit) return [`${count} ${what}: Cloudflare allows ${limit}`];
  return count >= limit * 0.9 ? [`${count} ${what}, of the ${limit} that Cloudflare allows`] : [];
}

/** Returns how many Access applications the names need. */
export function applicationsFor(names: number): number {
  return Math.ceil(names / DOMAINS_PER_APPLICATION);
}
