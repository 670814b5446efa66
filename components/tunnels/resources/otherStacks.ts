/** Tunnels in a fleet over several stacks (`p2p:shard`): one stack makes what opens all names, and hosts change stacks. */

import { isGone } from "../../../hosts/plan/action";
import { type FleetPlan } from "../../../hosts/plan/types";
import { type CloudflareSettings } from "../../fleet/settings/features/tunnels";
import { ENTRY_KEY, nodeKey } from "../../fleet/state/tunnels";
import { planTunnels, type TunnelPlan } from "../plan";
import { type FleetConfig } from "../../fleet/resources/config";

export interface OtherStacks {
  /** The tunnels of the other stacks. */
  readonly tunnels: TunnelPlan;
  /** Returns whether another stack takes the node's tunnel over, or has done so. */
  has(node: string): boolean;
  /** Returns whether the node belongs to another stack, which takes its tunnel over only when it deploys the node. */
  isIdle(node: string): boolean;
  /**
   * Content of the hosts' file with the service token, from the stack that makes it; undefined: this one makes it, and
   * guards all names.
   */
  readonly accessToken: string | null | undefined;
}

/** @returns undefined without `p2p:shard` */
export function otherStacks(
  { shard, fromVoters }: Pick<FleetConfig, "shard" | "fromVoters">,
  settings: CloudflareSettings,
  plan: FleetPlan,
  part: FleetPlan,
): OtherStacks | undefined {
  if (shard === null) return undefined;
  const { nodes, entry } = planTunnels(plan, settings);
  return {
    tunnels: {
      nodes: new Map([...nodes].filter(([node]) => !part.hosts.has(node))),
      entry: shard.voters === null ? null : entry,
    },
    has(node) {
      const action = part.hosts.has(node) ? undefined : plan.hosts.get(node)?.action;
      return action === "deploy";
    },
    isIdle(node) {
      const host = plan.hosts.get(node);
      return !part.hosts.has(node) && host?.action !== "deploy" && !isGone(host);
    },
    accessToken: fromVoters?.accessToken,
  };
}

/** @param isRegistered whether this stack has the tunnel of a key */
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
