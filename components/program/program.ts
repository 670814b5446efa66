/** Runs the package as a whole Pulumi program: one fleet, configured by the stack's `p2p:` settings. */

import { PROGRAM_FLEET } from "../fleet/common/placement";
import { FleetResource } from "../fleet/converge/fleetResource";
import { checkedStackSource } from "../fleet/resources/source";
import { type CommonOutputs } from "../fleet/run/hooks";
import { type Connector } from "../host/connector";
import { FEATURES } from "./features";
import { prepareProcess, superviseRun } from "./process";

/**
 * Declares the stack's fleet, and returns the stack's outputs.
 * @param connector reaches the hosts; the default uses SSH
 */
export async function runProgram(connector?: Connector): Promise<CommonOutputs> {
  prepareProcess();
  const fleet = new FleetResource(PROGRAM_FLEET, {
    source: () => Promise.resolve(checkedStackSource()),
    features: FEATURES,
    isProgram: true,
    connector,
  });
  return superviseRun(fleet);
}
