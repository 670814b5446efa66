/** Narrows a status to some of the fleet's hosts. Pure. */

import { fleetCost } from "../../../components/features/monitoring/cost/cost";
import { matchesLimit, uselessPatterns } from "../../../components/fleet/common/limit";
import { type Inventory } from "../../../hosts/inventory";
import { UsageError } from "../terminal/usageError";
import { type FleetStatus } from "./fleetStatus";
import { rolloutOf } from "./rollout";

/** Counts the hosts of the status that should run. */
export const hostCount = ({ hosts, refused = [] }: FleetStatus): number =>
  hosts.length + refused.length;

/** Returns whether the fleet has hosts that the status leaves out. */
export const isPart = (status: FleetStatus): boolean => hostCount(status) < (status.fleetSize ?? 0);

/**
 * Leaves out the other hosts, with their problems and their costs. What every host depends on stays: the voters, the
 * leader and its queue.
 * @throws UsageError if a pattern matches no host
 */
export function limitedTo(
  patterns: readonly string[],
  status: FleetStatus,
  { plan, fleet }: Pick<Inventory, "plan" | "fleet">,
): FleetStatus {
  const { refused = [], rollout, lostContact } = status;
  const names = [...status.hosts, ...refused].map(({ host }) => host);
  const [useless] = uselessPatterns(patterns, names);
  if (useless) throw new UsageError(`--limit: ${useless} matches no deployed host`);
  const isShown = (name: string): boolean => matchesLimit(name, patterns);
  const hosts = status.hosts.filter(({ host }) => isShown(host));
  const entries = new Map([...(plan?.hosts ?? [])].filter(([name]) => isShown(name)));
  const checks = (status.failedChecks ?? [])
    .map((check) => ({ ...check, hosts: check.hosts.filter(isShown) }))
    .filter((check) => check.hosts.length > 0);
  const isCutOff = lostContact?.isLeaderCutOff || lostContact?.hosts.some(isShown);
  return {
    ...status,
    hosts,
    refused: status.refused?.filter(({ host }) => isShown(host)),
    problems: status.problems?.filter(({ host }) => host === null || isShown(host)),
    failedChecks: checks.length > 0 ? checks : undefined,
    lostContact: isCutOff ? lostContact : undefined,
    rollout: rollout && rolloutOf(hosts, rollout.commit),
    cost: fleet && fleetCost(hosts, { hosts: entries }, fleet),
  };
}
