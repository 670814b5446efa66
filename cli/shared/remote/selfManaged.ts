/** Words what the commands that log in say about self-managed hosts. */

import { matchesLimit } from "../../../components/fleet/common/limit";
import { type CheckedInventory, isManaged } from "../../../hosts/checkedInventory";
import { selfManagedHosts } from "../../../hosts/plan/selfManaged";
import { type FleetPlan } from "../../../hosts/plan/types";
import { UsageError } from "../terminal/usageError";

const NO_LOGIN = "is self-managed (p2p_managed: false), so fleet does not log in to it";

export function selfManagedError(name: string): UsageError {
  return new UsageError(
    `${name} ${NO_LOGIN}`,
    `its team does that on the machine (docs/operate/self-managed.md); fleet status shows what its peers see`,
  );
}

/** @throws UsageError if one of the names is that of a self-managed host, whatever its status */
export function refuseSelfManaged(names: readonly string[], { hosts }: CheckedInventory): void {
  for (const name of names) {
    const host = hosts.get(name);
    if (host && !isManaged(host)) throw selfManagedError(name);
  }
}

/**
 * Says on standard error which self-managed hosts a command leaves out.
 * @param patterns none: every host
 */
export function tellLeftOut(patterns: readonly string[], plan: FleetPlan): void {
  for (const { name } of selfManagedHosts(plan))
    if (matchesLimit(name, patterns)) process.stderr.write(`left out: ${name} ${NO_LOGIN}\n`);
}
