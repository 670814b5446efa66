/** Runs the package as a whole Pulumi program: one fleet, configured by the stack's `p2p:` settings. */

import * as pulumi from "@pulumi/pulumi";
import { hasOtherResources, PROGRAM_FLEET } from "../fleet/placement";
import { type CommonOutputs } from "../fleet/resources/feature";
import { FleetResource, RUN_FAILED } from "../fleet/resources/fleetResource";
import { endWithEngine, limitEnd } from "./runEnd";
import { keepHeapSmall } from "../fleet/resources/smallerHeap";
import { checkedStackSource, stackSource } from "../fleet/resources/source";
import { isInline, childrenOf, requireSdkMembers } from "../fleet/resources/sdk";
import { hasRunFailed, stackState } from "../fleet/resources/stackRun";
import { type Connector } from "../host/connector";
import { FEATURES } from "./features";

/** The exit code after which the language host fails the run without adding "an unhandled error occurred". */
const ALREADY_REPORTED = 32;

/**
 * Declares the stack's fleet, and returns the stack's outputs.
 * @param connector reaches the hosts; the default uses SSH
 */
export async function runProgram(connector?: Connector): Promise<CommonOutputs> {
  requireSdkMembers();
  // Programs around the function rely on it, wherever their `main` is. An inline program's process is not ours.
  const { directory } = stackSource();
  if (!isInline() && directory !== process.cwd()) process.chdir(directory);
  const source = () => Promise.resolve(checkedStackSource());
  const fleet = new FleetResource(PROGRAM_FLEET, {
    source,
    features: FEATURES,
    isProgram: true,
    connector,
  });
  // The stack's configuration is always known.
  const outputs = fleet.result() as Promise<CommonOutputs>;
  if (isInline()) return outputs;
  // Pulumi has started this process for this run alone.
  keepHeapSmall();
  endWithEngine();
  try {
    return await outputs;
  } catch (error) {
    // Also if the caller catches it, because the engine would delete the fleet's resources.
    if (pulumi.runtime.hasEngine()) process.exitCode = 1;
    throw error;
  } finally {
    if (hasRunFailed()) {
      void pulumi.log.error(RUN_FAILED);
      process.exitCode = ALREADY_REPORTED;
    }
    limitEnd(() => isAlone(fleet));
  }
}

/** Returns whether the fleet is all that the program and the state contain, so that providers work for nothing else. */
async function isAlone(fleet: pulumi.Resource): Promise<boolean> {
  const resources = childrenOf(pulumi.runtime.getStackResource());
  const isOurs = (one: pulumi.Resource) => one === fleet || one instanceof pulumi.StackReference;
  return (
    resources.includes(fleet) && resources.every(isOurs) && !hasOtherResources(await stackState())
  );
}
