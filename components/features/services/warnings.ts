/** Entries of `p2p:services` that are not enforced everywhere. Pure. */

import { type DeployHostPlan, type FleetPlan } from "../../../hosts/plan/types";
import { type Services } from "../../fleet/settings/features/services";
import { hostsOf } from "../../fleet/settings/features/serviceWarnings";
import { type Facts } from "../../host/facts";
import { hostList } from "../../shared/hostList";

/** Memory limits and ports that some hosts cannot enforce. */
export function unenforcedNotes(
  services: Services,
  plan: FleetPlan,
  seen: ReadonlyMap<string, Pick<Facts, "upkeep" | "firewall"> | undefined>,
  hasFirewall = true,
): string[] {
  const limitsMemory = ({ name, selfManaged, supervisor }: DeployHostPlan): boolean =>
    selfManaged
      ? supervisor === "systemd"
      : (seen.get(name)?.upkeep?.enforces.includes("memory") ?? true);
  const filters = ({ name, supervisor }: DeployHostPlan): boolean =>
    supervisor !== "launchd" && seen.get(name)?.firewall?.able !== false;
  return Object.entries(services).flatMap(([name, service]) => {
    const note = (isEnforced: (host: DeployHostPlan) => boolean, text: string): string[] => {
      const names = hostsOf(service, plan).flatMap((host) => (isEnforced(host) ? [] : [host.name]));
      return names.length === 0 ? [] : [`${hostList(names, 5)}: p2p:services.${name}.${text}`];
    };
    const open = `ports stay open (${service.ports.join(", ")})`;
    return [
      ...(service.memory === null
        ? []
        : note(
            limitsMemory,
            "memory is not enforced: that needs systemd with a memory controller",
          )),
      ...(service.ports.length === 0
        ? []
        : hasFirewall
          ? note(filters, `${open}: no firewall of ours can run there`)
          : note(() => false, `${open}: p2p:firewall is off`)),
    ];
  });
}
