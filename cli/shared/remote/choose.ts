/** Selects the hosts to scan, with their connection settings. */

import { type CheckedInventory } from "../../../hosts/checkedInventory";
import { planConnection } from "../../../hosts/plan/connection";
import { type Connection, type FleetPlan } from "../../../hosts/plan/types";
import { suggestFrom } from "../../../hosts/suggestions";
import { UsageError } from "../terminal/usageError";
import { refuseSelfManaged, tellLeftOut } from "./selfManaged";

export interface Chosen {
  readonly name: string;
  /** Undefined if the file has no usable address. */
  readonly connection: Connection | undefined;
}

/**
 * Returns the chosen hosts in the order of the file.
 * @param all true to add every deployed host, and their jump hosts
 * @throws UsageError for an unknown name, or if none is left
 */
export function chooseHosts(
  names: readonly string[],
  all: boolean,
  fleet: CheckedInventory,
  plan: FleetPlan,
): Chosen[] {
  const suggest = suggestFrom(fleet.names);
  for (const name of names) {
    if (!fleet.names.includes(name))
      throw new UsageError(`${JSON.stringify(name)} is not a host of the file`, suggest(name).hint);
  }
  // Logins to other hosts go through a jump host, so its key is needed in any case.
  const jumps = new Set([...fleet.hosts.values()].map(({ ssh }) => ssh.jump));
  refuseSelfManaged(
    names.filter((name) => !jumps.has(name)),
    fleet,
  );
  const wanted = new Set(names);
  if (all) {
    tellLeftOut(
      fleet.names.filter((name) => !jumps.has(name)),
      plan,
    );
    for (const host of plan.hosts.values()) {
      if (host.action !== "deploy" || host.selfManaged) continue;
      wanted.add(host.name);
      const jump = host.connection.jump?.name;
      if (jump) wanted.add(jump);
    }
  }
  if (wanted.size === 0)
    throw new UsageError(
      all ? "the file has no host that is deployed" : "no host is named",
      "name hosts, or give --all for every host that is deployed",
    );
  return fleet.names
    .filter((name) => wanted.has(name))
    .map((name) => {
      const host = fleet.hosts.get(name);
      const isReachable = host !== undefined && host.ssh.host !== "";
      return { name, connection: isReachable ? planConnection(host, fleet) : undefined };
    });
}
