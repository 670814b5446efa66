/** Reads the failover that a stack remembers, so that commands see the same leader as `up`. */

import { DamagedState } from "../../../components/fleet/common/record";
import { type FleetSettings } from "../../../components/fleet/settings/fleetSettings";
import { readState } from "../../../components/fleet/state/read";
import { type Failover } from "../../../hosts/plan/types";
import { UsageError } from "../terminal/usageError";
import { chooseFleet } from "./fleetOutputs";
import { siblingOf } from "./name";
import { exportState } from "./state";

const DEADLINE_MILLISECONDS = 60_000;

/**
 * Returns the stack's failover. A stack with a named standby is asked even without `p2p:failover`, which may have been turned
 * off since. Without an answer the command goes on.
 */
export function rememberedFailover(
  stack: string,
  { failover, shard, standby }: Pick<FleetSettings, "failover" | "shard" | "standby">,
): Failover | undefined {
  if (failover === null && !standby?.host) return undefined;
  try {
    const withVoters = shard?.voters ? siblingOf(stack, shard.voters) : stack;
    const outputs = chooseFleet(exportState(withVoters, DEADLINE_MILLISECONDS));
    return readState(outputs ?? {}, "leader").leader?.failover;
  } catch (error) {
    if (!(error instanceof UsageError || error instanceof DamagedState)) throw error;
    if (failover)
      process.stderr.write(
        `fleet: assuming the inventory's leader, because the stack could not be checked for a failover (${error.message})\n`,
      );
    return undefined;
  }
}
