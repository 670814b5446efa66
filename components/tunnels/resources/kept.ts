/**
 * Decides which tunnels are kept although their host is not deployed, and which have to be deleted while still
 * connected.
 */

import { isGone } from "../../../hosts/plan/action";
import { ENTRY_KEY, nodeOfKey, type RememberedTunnel } from "../../fleet/state/tunnels";
import { type CloudflareSurvey } from "../survey";
import { type TunnelsArgs } from "./types";

/**
 * Returns the tunnels of skipped and refused hosts, which stay unchanged. The voters' shared tunnel (the entry) stays
 * with them if no deployed host serves it.
 */
export function idleTunnels(args: TunnelsArgs): [string, RememberedTunnel][] {
  const { previous, plan, tunnels, others, isRemoval = false } = args;
  const isIdle = (node: string): boolean => {
    const host = plan.hosts.get(node);
    if (host?.action === "refused") return true;
    if (isRemoval) return false;
    return host ? host.action === "skip" && !isGone(host) : others?.isIdle(node) === true;
  };
  const previousTunnels = Object.entries(previous?.tunnels ?? {});
  const idle = previousTunnels.filter(([key]) => key !== ENTRY_KEY && isIdle(nodeOfKey(key) ?? ""));
  const keepsEntry = idle.length > 0 && tunnels.entry === null;
  return [...idle, ...previousTunnels.filter(([key]) => key === ENTRY_KEY && keepsEntry)];
}

/** Returns the tunnels among `ids` that are still connected, and whose connector this run may not have stopped. */
export function stillConnected(
  ids: readonly string[],
  { previous, plan }: TunnelsArgs,
  survey: CloudflareSurvey | undefined,
  isRevoked: (node: string) => boolean,
): string[] {
  const mayStillRunConnector = (node: string): boolean => {
    const host = plan.hosts.get(node);
    return host === undefined || (host.action === "skip" && !host.leaving) || isRevoked(node);
  };
  const previousTunnels = Object.entries(previous?.tunnels ?? {});
  const unstoppedTunnels = previousTunnels.filter(
    ([key]) => key !== ENTRY_KEY && mayStillRunConnector(nodeOfKey(key) ?? ""),
  );
  // The entry's connectors run on voters, and this run may not have stopped those either.
  const entry = previousTunnels.filter(([key]) => key === ENTRY_KEY && unstoppedTunnels.length > 0);
  return [...unstoppedTunnels, ...entry]
    .map(([, { id }]) => id)
    .filter((id) => ids.includes(id) && isConnected(id, survey));
}

export function isConnected(tunnel: string, survey: CloudflareSurvey | undefined): boolean {
  const status = survey?.tunnels.find(({ id }) => id === tunnel)?.status;
  return status === "healthy" || status === "degraded";
}
