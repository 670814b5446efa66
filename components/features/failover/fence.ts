/**
 * A leader that is cut off goes on running its training loop while a failover starts a second one. This computes
 * when it has to stop its services to prevent that. Pure.
 * Example: with `afterSeconds: 900`, they stop after 840 s without the voters. With 60, they stop after 30 s.
 * Rules: components/fleet/leader/README.md
 */

import { type FleetPlan } from "../../../hosts/plan/types";
import { type FailoverSettings } from "../../fleet/settings/features/failover";
import { type FleetSettings } from "../../fleet/settings/fleetSettings";
import { type Fence } from "../../fleet/state/nodes/list";
import { whyNoFailover, votersToAsk } from "./decision";

/** How much earlier than a failover the services begin to stop. The limits in their runner add up to 20 s. */
const LEAD_SECONDS = 60;
/** With less, a few lost pings would stop the services, or these would not end in time. */
const SHORTEST_SECONDS = 60;

/** Returns how long the voters have to miss the leader before it is replaced. */
export function failoverSeconds({ afterSeconds, fence }: FailoverSettings): number {
  return fence ? Math.max(afterSeconds, SHORTEST_SECONDS) : afterSeconds;
}

/** Returns undefined where no failover could happen: a stop would then only cost training time. */
export function fenceOf(
  { failover, repair, standby }: Pick<FleetSettings, "failover" | "repair" | "standby">,
  plan: FleetPlan,
): Fence | undefined {
  if (!failover?.fence || !repair || !standby?.host) return undefined;
  if (whyNoFailover(plan, standby.host) !== undefined) return undefined;
  const after = failoverSeconds(failover);
  return {
    seconds: after - Math.min(LEAD_SECONDS, after / 2),
    standby: standby.host,
    witnesses: votersToAsk(plan),
    quorum: plan.voters.quorum,
  };
}
