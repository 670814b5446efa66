/**
 * A rejected commit stays prepared on the voters, whether or not the team has restored the pin since. Only the stack
 * knows which of the two its last run had.
 */

import { DamagedState } from "../../components/fleet/common/record";
import { verdictOn } from "../../components/fleet/deploys/verdicts";
import { readState } from "../../components/fleet/state/read";
import { chooseFleet } from "../shared/stack/fleetOutputs";
import { exportState } from "../shared/stack/state";
import { UsageError } from "../shared/terminal/usageError";

/** An emergency must not wait long for the backend. */
const DEADLINE_MILLISECONDS = 15_000;

/** Returns whether the stack's last run has asked for rejected code. It also returns true if the state does not tell. */
export function mayPinRejectedCode(stack: string | undefined): boolean {
  try {
    const outputs = chooseFleet(exportState(stack, DEADLINE_MILLISECONDS));
    const { pinned, code = [] } = readState(outputs ?? {}, "verdicts").verdicts ?? {};
    return !pinned || verdictOn({ commit: pinned }, code)?.state === "rejected";
  } catch (error) {
    if (error instanceof UsageError || error instanceof DamagedState) return true;
    throw error;
  }
}
