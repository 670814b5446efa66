/**
 * Describes the tunnels of a sharded fleet's other stacks (`p2p:shard`). The stack with the voters manages Access for
 * all of them, and a host keeps its tunnel when it moves to another stack.
 */

import { isGone } from "../../../hosts/plan/action";
import { type FleetPlan } from "../../../hosts/plan/types";
import { type FleetConfig } from "../../fleet/run/fleetConfig";
import { type CloudflareSettings } from "../../fleet/settings/features/tunnels";
import { ENTRY_KEY, nodeKey } from "../../fleet/state/tunnels";
import { NO_TUNNELS, planTunnels, type TunnelPlan } from "./plan";

export interface OtherStacks {
  /** The plan of the whole fleet. */
  readonly plan: FleetPlan;
  /** The tunnels of the other stacks. */
  readonly tunnels: TunnelPlan;
  /** Returns whether another stack takes the node's tunnel over, or has done so. */
  has(node: string): boolean;
  /** Returns whether the node belongs to another stack, which takes its tunnel over only when it deploys the node. */
  isIdle(node: string): boolean;
  /** Holds the service token file that the voters' stack shares. It is undefined in that stack itself. */
  readonly accessToken: string | null | undefined;
}

/**
 * Returns what this stack needs to know about the others.
 * @returns undefined without `p2p:shard`
 */
export function otherStacks(
  { shard, fromVoters }: Pick<FleetConfig, "shard" | "fromVoters">,
  settings: CloudflareSettings,
  plan: FleetPlan,
  shardPlan: FleetPlan,
): OtherStacks | undefined {
  if (shard === null) return undefined;
  const { nodes, entry } = planTunnels(plan, settings);
  return {
    plan,
    tunnels: {
      nodes: new Map([...nodes].filter(([node]) => !shardPlan.hosts.has(node))),
      entry: shard.voters === null ? null : entry,
    },
    has(node) {
      const action = shardPlan.hosts.has(node) ? undefined : plan.hosts.get(node)?.action;
      return action === "deploy";
    },
    isIdle(node) {
      const host = plan.hosts.get(node);
      return !shardPlan.hosts.has(node) && host?.action !== "deploy" && !isGone(host);
    },
    accessToken: fromVoters?.accessToken,
  };
}

/** Returns the DNS names that the other stacks plan. */
export function namesElsewhere(others: OtherStacks | undefined): string[] {
  const { nodes, entry } = others?.tunnels ?? NO_TUNNELS;
  return [...nodes.values(), ...(entry ? [entry] : [])].map(({ hostname }) => hostname);
}

/**
 * Returns the URLs of all stacks' tunnels.
 * @param isRegistered whether this stack has the tunnel of a key
 */
export function urlsOf(
  { nodes, entry }: TunnelPlan,
  others: OtherStacks | undefined,
  isRegistered: (key: string) => boolean,
): { readonly nodes: Readonly<Record<string, string>>; readonly entry: string | null } {
  const own = [...nodes.values()].filter(({ node }) => isRegistered(nodeKey(node)));
  const all = [...own, ...(others?.tunnels.nodes.values() ?? [])];
  const common = others?.tunnels.entry?.url ?? null;
  return {
    nodes: Object.fromEntries(all.map(({ node, url }) => [node, url])),
    entry: entry && isRegistered(ENTRY_KEY) ? entry.url : common,
  };
}
