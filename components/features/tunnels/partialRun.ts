/**
 * Decides which changes to tunnels and Access have to wait when a run leaves hosts or resources out.
 * Example: a run with `--limit gpu-1` rotates the service token. The old token stays valid, because the other hosts do
 * not get the new one.
 * Rules: components/features/tunnels/README.md
 */

import { isDeepStrictEqual } from "node:util";
import { type AccessSettings } from "../../fleet/settings/features/tunnels";
import { nodeOfKey, type RememberedTunnel } from "../../fleet/state/tunnels";
import { type TunnelsArgs } from "./runTypes";
import { specOf, wantedSpecs } from "./spec";
import { componentOf, TYPES } from "./stateEntries";

const ACCESS = "p2p:components:TunnelAccess";
const RULES = "cloudflare:index/zeroTrustTunnelCloudflaredConfig:ZeroTrustTunnelCloudflaredConfig";

/** Returns the last run's tunnels that stay as they are, because their change would cut off a host outside the run. */
export function postponedTunnels(args: TunnelsArgs): [string, RememberedTunnel][] {
  const { previous, partial, tunnels, settings, others } = args;
  const wanted = wantedSpecs(tunnels, settings);
  return Object.entries(previous?.tunnels ?? {}).filter(([key, last]) => {
    const node = nodeOfKey(key);
    if (node === undefined ? !partial.isPartial : !partial.leavesOut(node)) return false;
    if (node !== undefined && others?.has(node)) return false;
    return !isDeepStrictEqual(wanted.get(key), specOf(last, settings));
  });
}

/** Returns whether the engine may skip a resource that a new tunnel needs, which would fail the run. */
export function maySkipTunnel({ partial }: TunnelsArgs, key: string): boolean {
  const { type: component, name } = componentOf(key);
  return (
    partial.maySkip(component, name) ||
    partial.maySkip(`${component}$${TYPES.tunnel}`, `${name}-tunnel`) ||
    partial.maySkip(`${component}$${RULES}`, `${name}-config`)
  );
}

/** Returns whether the engine may skip the resources of Access. */
export function maySkipAccess({ partial, settings }: TunnelsArgs): boolean {
  const token = `access-token-${settings.access?.generation}`;
  return (
    partial.maySkip(`${ACCESS}$${TYPES.serviceToken}`, token) ||
    partial.maySkip(`${ACCESS}$${TYPES.policy}`, "access-policy") ||
    partial.maySkip(`${ACCESS}$${TYPES.application}`, "access-app-1")
  );
}

/**
 * Returns the settings of Access for this run, with which the hosts outside it keep a valid service token.
 * @returns null if Access has to wait, because these hosts have no token at all
 */
export function accessForRun(args: TunnelsArgs, wanted: AccessSettings): AccessSettings | null {
  const { previous, partial } = args;
  const isSkipped = maySkipAccess(args);
  if (!partial.isPartial && !isSkipped) return wanted;
  const valid = previous?.access?.tokens ?? [];
  const last = valid.at(-1);
  if (last === undefined) {
    if (!isSkipped && Object.keys(previous?.tunnels ?? {}).length === 0) return wanted;
    partial.postpone("Access is turned on");
    return null;
  }
  const generation = isSkipped && !valid.includes(wanted.generation) ? last : wanted.generation;
  if (generation !== wanted.generation) partial.postpone("Access gets a new service token");
  if (!wanted.overlap && valid.some((one) => one !== wanted.generation))
    partial.postpone("the former service token of Access is not revoked yet");
  return { ...wanted, generation, overlap: true };
}
