import { unknownHosts } from "../../../hosts/plan/firewall";
import { type FleetPlan } from "../../../hosts/plan/types";
import { uselessPatterns } from "../common/limit";
import { serviceWarnings } from "./features/serviceWarnings";
import { whyNoStandby } from "./features/standby";
import { type FleetSettings } from "./fleetSettings";
import { uselessRemovals } from "./preset";

export interface StrayNames {
  /** One sentence for each name. */
  readonly mistakes: readonly string[];
  /** No pattern of `p2p:limit` matches: the run would do nothing and still succeed. */
  readonly matchesNone: boolean;
}

/** Finds host names in the settings that do not exist, probably because of typing errors, and doubtful services. */
export function strayNames(
  {
    limit,
    firewall,
    services,
    standby,
    presetOrigins,
    tailnet,
  }: Pick<FleetSettings, "limit" | "firewall" | "services"> &
    Partial<Pick<FleetSettings, "standby" | "presetOrigins" | "tailnet">>,
  plan: FleetPlan,
): StrayNames {
  const useless = uselessPatterns(limit, [...plan.hosts.keys()]);
  // While the named standby leads, a run chooses another one.
  const named = standby?.host ?? plan.coordinator;
  const unfit =
    named === null || named === plan.coordinator ? undefined : whyNoStandby(named, plan);
  return {
    mistakes: [
      ...useless.map((pattern) => `p2p:limit: ${JSON.stringify(pattern)} matches no host`),
      ...uselessPatterns(tailnet?.tagHosts ?? [], [...plan.hosts.keys()]).map(
        (pattern) => `p2p:tailnet.tagHosts: ${JSON.stringify(pattern)} matches no host`,
      ),
      ...unknownHosts(plan, firewall).map(
        (name) => `p2p:firewall.hosts.${name}: the inventory has no such host`,
      ),
      ...serviceWarnings(services, plan),
      ...uselessRemovals(presetOrigins),
      ...(unfit === undefined ? [] : [`p2p:standby: ${unfit}`]),
    ],
    matchesNone: useless.length > 0 && useless.length === limit.length,
  };
}
