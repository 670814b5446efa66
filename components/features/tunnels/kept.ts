/**
 * Decides what becomes of the tunnel of a host that is not deployed: it stays unchanged, or it has to be deleted while
 * its connector still runs.
 * Example: gpu-1 is stopped, so its tunnel stays for its return. A dropped host is not visited, so nobody stops its
 * connector, and its tunnel has to be deleted while connected.
 * Rules: components/features/tunnels/README.md
 */

import { isGone } from "../../../hosts/plan/action";
import { ENTRY_KEY, nodeOfKey, type RememberedTunnel } from "../../fleet/state/tunnels";
import { type TunnelsArgs } from "./runTypes";
import { type CloudflareSurvey, hasConnector } from "./survey";

export type KeyedTunnel = readonly [key: string, tunnel: RememberedTunnel];

/** Returns the tunnels of the matching nodes. If there are any, it adds the entry, whose connector they may run. */
export function tunnelsOfNodes(all: KeyedTunnel[], matches: (node: string) => boolean) {
  const own = all.filter(([key]) => key !== ENTRY_KEY && matches(nodeOfKey(key) ?? ""));
  return own.length === 0 ? [] : [...own, ...all.filter(([key]) => key === ENTRY_KEY)];
}

/**
 * Returns the tunnels of skipped and refused hosts, which stay unchanged. The voters' shared tunnel (the entry) stays
 * with them if no deployed host serves it.
 */
export function idleTunnels(
  args: TunnelsArgs,
  remembered: Record<string, RememberedTunnel>,
): KeyedTunnel[] {
  const { plan, tunnels, others, isRemoval = false } = args;
  const isIdle = (node: string): boolean => {
    const host = plan.hosts.get(node);
    if (host?.action === "refused") return !isGone(host);
    if (isRemoval) return false;
    return host ? host.action === "skip" && !isGone(host) : others?.isIdle(node) === true;
  };
  const idle = tunnelsOfNodes(Object.entries(remembered), isIdle);
  return idle.filter(([key]) => key !== ENTRY_KEY || tunnels.entry === null);
}

/** Returns the tunnels among `ids` that are still connected, and whose connector this run may not have stopped. */
export function stillConnected(
  ids: readonly string[],
  { plan }: TunnelsArgs,
  remembered: Record<string, RememberedTunnel>,
  survey: CloudflareSurvey | undefined,
  isRevoked: (node: string) => boolean,
): string[] {
  const mayStillRunConnector = (node: string): boolean => {
    const host = plan.hosts.get(node);
    const isVisited =
      host?.action === "deploy" ? !host.selfManaged : host?.leaving && host.connection !== null;
    return !isVisited || isRevoked(node);
  };
  return tunnelsOfNodes(Object.entries(remembered), mayStillRunConnector)
    .map(([, { id }]) => id)
    .filter(
      (id) => ids.includes(id) && survey?.tunnels.some((one) => one.id === id && hasConnector(one)),
    );
}
