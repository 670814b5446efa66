/**
 * Recognizes a tunnel whose token somebody has refreshed at Cloudflare. Its old secret may have leaked. Pure.
 * Example: an administrator refreshes gpu-1's token in the dashboard. The run does not restore the old secret as it
 * would other drift, but asks for a higher `tokenGeneration`.
 * Rules: components/features/tunnels/README.md
 */

import { type RememberedTunnel } from "../../fleet/state/tunnels";
import { type FoundTunnel } from "./api";
import { type MarkedFleet, secretsOf } from "./marks";
import { contentDigest, tunnelSecret } from "./token";

/** Cloudflare allows 1,200 requests in five minutes, and each tunnel costs one already, in the preview and again in `up`. */
const BUDGET = 400;
/** This many tunnels that are down are checked in any case. One is enough to learn the remedy, which mends all. */
const MOST_BEYOND_BUDGET = 20;
const BY_URGENCY = ["down", "degraded", "inactive", "healthy"] as const;

/**
 * Chooses the tunnels whose secret a run reads, with one request each. Those that have lost connections come first.
 * @param total is the number of the account's tunnels, whose stacks share the rate limit
 */
export function tunnelsToCheck(tunnels: readonly FoundTunnel[], total: number): FoundTunnel[] {
  return BY_URGENCY.flatMap((one) => tunnels.filter(({ status }) => status === one)).filter(
    ({ status }, index) =>
      total + index < BUDGET || (status === "down" && index < MOST_BEYOND_BUDGET),
  );
}

export interface SecretHistory extends Pick<RememberedTunnel, "secret" | "refreshed"> {
  /** The tunnel's secret at Cloudflare; undefined if it was not read. */
  readonly live: string | undefined;
  /** True if a run has published the tunnel, and so has once given it a secret. */
  readonly isPublished: boolean;
}

/** Returns whether the secret that the settings ask for may be one that was replaced at Cloudflare. */
export function isRefreshed(key: string, history: SecretHistory, fleet: MarkedFleet): boolean {
  const { live, refreshed, secret: last = refreshed, isPublished } = history;
  const wanted = tunnelSecret(fleet.secret, key, fleet.settings.tokenGeneration);
  const digest = contentDigest(fleet.secret, wanted);
  if (live === wanted) return false;
  if (refreshed === digest) return true;
  if (live === undefined) return false;
  return last === undefined
    ? isPublished && !secretsOf(key, fleet).includes(live)
    : last === digest;
}
