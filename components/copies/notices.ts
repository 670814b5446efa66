/** What a run says about copies. Pure. */

import { type FleetPlan } from "../../hosts/plan/types";
import { type FleetSettings } from "../fleet/settings/fleetSettings";
import { carriesTransfers, stepsToTransfers } from "../fleet/settings/transfersMode";
import { uselessReceivers } from "./part";

type Settings = Pick<FleetSettings, "copies" | "transfers" | "paths" | "inventoryCopy">;

const NO_RULES =
  "p2p:copies has no rules: workers keep their first model and training file, and a container's games stay there (docs/operate/transfers.md#copies); this is said once";

/** @param wasTold an earlier run had rules, or has said what is missing without them */
export function copiesNotices(
  settings: Settings,
  plan: Pick<FleetPlan, "hosts" | "coordinator">,
  wasTold: boolean,
): string[] {
  const hosts = [...plan.hosts.values()].filter((host) => host.action === "deploy");
  if (Object.keys(settings.copies).length === 0)
    return carriesTransfers(settings) && !wasTold ? [NO_RULES] : [];
  if (!carriesTransfers(settings))
    return [`p2p:copies copies nothing without transfers: ${stepsToTransfers(settings)}`];
  if (plan.coordinator === null)
    return ["p2p:copies copies nothing without a leader: give one host role: coordinator"];
  return uselessReceivers(settings.copies, hosts);
}
