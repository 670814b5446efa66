/** Finds the hosts that should run, but cannot be asked because their entries have errors. Pure. */

import { formatPath, isAboutHost } from "../../../hosts/finding";
import { type Inventory } from "../../../hosts/inventory";
import { type FleetPlan } from "../../../hosts/plan/types";

/** Stands in the tables where other hosts have their state. */
export const ENTRY_ERROR = "error in the inventory";

/** Nothing is known of its daemon, so it has no state. */
export interface RefusedHost {
  readonly host: string;
  readonly provider: string;
  /** Has the errors of its entry. */
  readonly detail: string;
  /** The inventory declares it as a voter. */
  readonly voter: boolean;
  /** Its entry has `role: coordinator`. */
  readonly coordinator: boolean;
}

export function refusedHosts(
  { hosts, voters }: Pick<FleetPlan, "hosts" | "voters">,
  inventory: Inventory,
): RefusedHost[] {
  return [...hosts.values()]
    .filter(({ name, action }) => action === "refused" && mayBeWanted(name, inventory))
    .map(({ name, provider, reason }) => ({
      host: name,
      provider,
      detail: `not checked, because its entry has an error: ${reason}`,
      voter: voters.declared.includes(name),
      coordinator: inventory.fleet?.hosts.get(name)?.role === "coordinator",
    }));
}

/** Returns false only if the valid part of the entry says that the host runs no daemon. */
function mayBeWanted(name: string, { fleet, findings }: Inventory): boolean {
  const entry = fleet?.hosts.get(name);
  if (!entry) return true;
  if (entry.status.kind === "inactive" || entry.role === "proxy") return false;
  // The error may be in `p2p_enabled` itself, or in its spelling.
  const key = formatPath(["hosts", name, "p2p_enabled"]);
  return (
    entry.p2pEnabled ??
    findings.some(
      (one) => one.path === key || (one.code === "misspelt-action-key" && isAboutHost(name, one)),
    )
  );
}

/** Returns the host as an item of `problems` in the JSON. */
export const asProblem = ({ host, detail }: RefusedHost) =>
  ({ kind: "entry-error", host, text: detail }) as const;
