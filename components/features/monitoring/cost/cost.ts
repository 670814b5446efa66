/** What the fleet's machines cost per day, and how much of that buys no work. Pure. */

import { type CheckedInventory, type Host } from "../../../../hosts/checkedInventory";
import { type FleetPlan } from "../../../../hosts/plan/types";
import { DEFAULT_CURRENCY } from "../../../../hosts/price";
import { findProvider } from "../../../../hosts/providers";
import { isGoneWord } from "../../../../hosts/status";
import { type NodeState } from "../../../fleet/report/state";
import { type WorkStatus } from "../../../fleet/work/types";
import { groupBy } from "../../../shared/groupBy";

export interface Price {
  readonly perHour: number;
  /** The ISO 4217 code. */
  readonly currency: string;
}

export interface CostSum {
  /** The sum of the known prices in each currency; currencies are never converted. */
  readonly perDay: Readonly<Record<string, number>>;
  readonly hosts: readonly string[];
  /** Those of the hosts whose price is unknown, and so is missing from the sum. */
  readonly unknown: readonly string[];
}

export const UNUSED_KINDS = ["unreachable", "broken", "idle", "notDeployed"] as const;
export type UnusedKind = (typeof UNUSED_KINDS)[number];

export interface FleetCost {
  readonly total: CostSum;
  /** The sum of each provider, sorted by name. */
  readonly providers: readonly (CostSum & { readonly provider: string })[];
  /** Machines that are paid for and not seen to work. None is in two of the sums. */
  readonly unused: Readonly<Record<UnusedKind, CostSum>>;
}

/** What status knows about a deployed host. */
export interface SeenHost {
  readonly host: string;
  readonly state: NodeState;
  readonly gpu?: { readonly problem: string | null };
  readonly work?: Pick<WorkStatus, "idle" | "excused">;
}

interface Rental {
  readonly host: Host;
  readonly unused: UnusedKind | null;
}

const HOURS_PER_DAY = 24;

const UNUSED_BY_STATE: Readonly<Record<NodeState, UnusedKind | null>> = {
  HEALTHY: null,
  STARTING: null,
  "NOT ANSWERING": "broken",
  "NOT STARTED": "broken",
  CRASHED: "broken",
  BLOCKED: "broken",
  ISOLATED: "broken",
  DEGRADED: "broken",
  SLOW: "unreachable",
  UNREACHABLE: "unreachable",
  UNTRUSTED: "unreachable",
};

/** @returns null if it is unknown */
export function priceOf(host: Host | undefined): Price | null {
  const price = host?.price;
  return price ? { perHour: price.perHour, currency: price.currency ?? DEFAULT_CURRENCY } : null;
}

/**
 * Returns why a host does no work, or null. A drained host is meant to be idle, but counts, because it is rented for
 * its jobs, unlike a coordinator.
 */
export function unusedKindOf({ state, gpu, work }: SeenHost): UnusedKind | null {
  if (state !== "HEALTHY") return UNUSED_BY_STATE[state];
  if (gpu?.problem) return "broken";
  return work?.idle && (work.excused === null || work.excused === "drained") ? "idle" : null;
}

/**
 * @param seen the deployed hosts
 * @param plan its other hosts count if they have a price, and their status does not say that the rent has ended
 */
export function fleetCost(
  seen: readonly SeenHost[],
  plan: Pick<FleetPlan, "hosts">,
  fleet: Pick<CheckedInventory, "hosts">,
): FleetCost {
  const byName = new Map(seen.map((one) => [one.host, one]));
  const rentals = [...plan.hosts.keys()].flatMap((name): Rental[] => {
    const [host, status] = [fleet.hosts.get(name), byName.get(name)];
    if (!host || isFree(host)) return [];
    if (status) return [{ host, unused: unusedKindOf(status) }];
    return host.price && isStillBilled(host) ? [{ host, unused: "notDeployed" }] : [];
  });
  const providers = groupBy(
    rentals,
    ({ host }) => host.provider,
    ([{ host }], members) => ({ provider: host.provider, ...sumOf(members) }),
  );
  const unused = (kind: UnusedKind) => sumOf(rentals.filter((rental) => rental.unused === kind));
  return {
    total: sumOf(rentals),
    providers: providers.sort((a, b) => (a.provider < b.provider ? -1 : 1)),
    unused: {
      unreachable: unused("unreachable"),
      broken: unused("broken"),
      idle: unused("idle"),
      notDeployed: unused("notDeployed"),
    },
  };
}

/** Returns whether a host costs nothing. The team's own machines are free unless it gives them a price. */
function isFree({ price, provider }: Host): boolean {
  return price ? price.perHour === 0 : provider === "local";
}

function isStillBilled({ status: { word }, provider }: Host): boolean {
  if (word === "stopped") return findProvider(provider)?.billsStopped === true;
  return !isGoneWord(word) && word !== "archived";
}

function sumOf(rentals: readonly Rental[]): CostSum {
  const hosts = rentals.map(({ host }) => host);
  const sums = groupBy(
    hosts.flatMap((host) => priceOf(host) ?? []),
    ({ currency }) => currency,
    ([{ currency }], prices) => {
      const perHour = prices.reduce((sum, price) => sum + price.perHour, 0);
      return [currency, Number((perHour * HOURS_PER_DAY).toFixed(4))] as const;
    },
  );
  return {
    perDay: Object.fromEntries(sums.sort(([, a], [, b]) => b - a)),
    hosts: hosts.map(({ name }) => name),
    unknown: hosts.filter(({ price }) => !price).map(({ name }) => name),
  };
}
