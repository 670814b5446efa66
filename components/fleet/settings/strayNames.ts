import { uselessPatterns } from "../limit";
import { unknownHosts } from "../../../hosts/plan/firewall";
import { type FleetPlan } from "../../../hosts/plan/types";
import { serviceWarnings } from "./features/serviceWarnings";
import { type FleetSettings } from "./fleetSettings";

export interface StrayNames {
  /** One sentence for each name. */
  readonly mistakes: readonly string[];
  /** No pattern of `p2p:limit` matches: the run would do nothing and still succeed. */
  readonly matchesNone: boolean;
}

/** Host names in the settings that do not exist, probably because of typing errors, and doubtful services. */
export function strayNames(
  { limit, firewall, services }: Pick<FleetSettings, "limit" | "firewall" | "services">,
  plan: FleetPlan,
): StrayNames {
  const useless = uselessPatterns(limit, [...plan.hosts.keys()]);
  return {
    mistakes: [
      ...useless.map((pattern) => `p2p:limit: ${JSON.stringify(pattern)} matches no host`),
      ...unknownHosts(plan, firewall).map(
        (name) => `p2p:firewall.hosts.${name}: the inventory has no such host`,
      ),
      ...serviceWarnings(services, plan),
    ],
    matchesNone: useless.length > 0 && useless.length === limit.length,
  };
}
