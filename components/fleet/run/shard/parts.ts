/** Decides which stack has which host. Pure. */

import { createHash } from "node:crypto";
import { type FleetPlan } from "../../../../hosts/plan/types";
import { matchesLimit, uselessPatterns } from "../../common/limit";
import { chooseMonitors } from "../../common/monitors";
import { type FleetSettings } from "../../settings/fleetSettings";

export type ShardingSettings = Pick<FleetSettings, "shard" | "monitoring" | "controller">;

/**
 * Returns each host's stack. The host's name decides alone, so that no host moves when others come and go. Voters,
 * leader, monitors and the controller itself are always in the stack with the voters.
 * @param stack the one whose settings these are
 */
export function stacksOfHosts(
  plan: FleetPlan,
  { shard, monitoring, controller }: ShardingSettings,
  stack: string,
): ReadonlyMap<string, string> {
  const names = [...plan.hosts.keys()];
  if (shard === null) return new Map(names.map((name) => [name, stack]));
  const home = shard.voters ?? stack;
  const monitors = monitoring ? chooseMonitors(plan, monitoring.hosts) : [];
  const kept = new Set([
    ...plan.voters.declared,
    ...monitors.map(({ name }) => name),
    plan.coordinator,
    controller,
  ]);
  const table = Object.entries(shard.stacks).sort(([a], [b]) => (a < b ? -1 : 1));
  const sharing = table.flatMap(([name, patterns]) => (patterns.length === 0 ? [name] : []));
  const stackOf = (host: string): string => {
    if (kept.has(host)) return home;
    const named = table.find(([, patterns]) => patterns.length > 0 && matchesLimit(host, patterns));
    return named?.[0] ?? heaviest(host, sharing) ?? home;
  };
  return new Map(names.map((name) => [name, stackOf(name)]));
}

/** Returns the plan with the hosts of one stack only. Everything else in it stays the whole fleet's. */
export function shardPlanOf(plan: FleetPlan, settings: ShardingSettings, stack: string): FleetPlan {
  if (settings.shard === null) return plan;
  return hostsOf(stack, plan, stacksOfHosts(plan, settings, stack));
}

function hostsOf(stack: string, plan: FleetPlan, stacks: ReadonlyMap<string, string>): FleetPlan {
  const hosts = new Map([...plan.hosts].filter(([name]) => stacks.get(name) === stack));
  return { ...plan, hosts };
}

/** How a fleet is divided, as one of its stacks sees it. */
export interface Division {
  readonly stack: string;
  /** The stack with the voters. */
  readonly voters: string;
  /** Counts the hosts of each stack, sorted by its name. */
  readonly stacks: Readonly<Record<string, number>>;
  /** The plan with this stack's hosts only. */
  readonly shardPlan: FleetPlan;
}

export function divisionOf(plan: FleetPlan, settings: ShardingSettings, stack: string): Division {
  const stackByHost = stacksOfHosts(plan, settings, stack);
  const stacks = [...stackByHost.values()];
  const names = [...new Set([...stacks, ...Object.keys(settings.shard?.stacks ?? {})])].sort();
  return {
    stack,
    voters: settings.shard?.voters ?? stack,
    stacks: Object.fromEntries(
      names.map((name) => [name, stacks.filter((one) => one === name).length]),
    ),
    shardPlan: hostsOf(stack, plan, stackByHost),
  };
}

/** Returns a sentence for each thing in `p2p:shard` that is probably a mistake. */
export function shardFaults(plan: FleetPlan, settings: ShardingSettings, stack: string): string[] {
  const { shard } = settings;
  if (shard === null) return [];
  const names = [...plan.hosts.keys()];
  const useless = Object.entries(shard.voters === null ? shard.stacks : {}).flatMap(
    ([name, patterns]) =>
      uselessPatterns(patterns, names).map(
        (pattern) => `p2p:shard.stacks.${name}: ${JSON.stringify(pattern)} matches no host`,
      ),
  );
  return shardPlanOf(plan, settings, stack).hosts.size > 0
    ? useless
    : [...useless, `p2p:shard: no host belongs to the stack ${stack}`];
}

/**
 * Chooses a host's stack by rendezvous hashing: a new stack takes its share from all others and moves no other host,
 * and the hosts of a removed one go to those that are left.
 */
function heaviest(host: string, stacks: readonly string[]): string | undefined {
  const weights = stacks.map((stack) => {
    const weight = createHash("sha256").update(`${stack}\n${host}`).digest("hex");
    return { stack, weight };
  });
  return weights.sort((a, b) => (a.weight > b.weight ? -1 : 1))[0]?.stack;
}
