/**
 * Looks after the process that Pulumi has started for the program: its working folder, lifetime and exit code.
 * An inline program of the Automation API runs in the caller's process, which is left as it is.
 */

import * as pulumi from "@pulumi/pulumi";
import { hasOtherResources } from "../fleet/common/placement";
import { type FleetResource, runFailedText } from "../fleet/converge/fleetResource";
import { childrenOf, isInline, requireSdkMembers } from "../fleet/resources/sdk";
import { stackSource } from "../fleet/resources/source";
import { hasRunFailed, stackState } from "../fleet/resources/stackRun";
import { type CommonOutputs } from "../fleet/run/hooks";
import { endWithEngine, limitProviderWait } from "./runEnd";

/** With this exit code, the language host fails the run without adding "an unhandled error occurred". */
const ALREADY_REPORTED = 32;

/** Checks the SDK, and enters the folder of Pulumi.yaml. Users' programs rely on that, wherever their `main` is. */
export function prepareProcess(): void {
  requireSdkMembers();
  const { directory } = stackSource();
  if (!isInline() && directory !== process.cwd()) process.chdir(directory);
}

/** Waits for the fleet's outputs, and gives the process an exit code that tells the engine whether the run has failed. */
export async function superviseRun(fleet: FleetResource): Promise<CommonOutputs> {
  // Outputs are missing only while arguments are unknown, and a stack's configuration is always known.
  const outputs = fleet.result() as Promise<CommonOutputs>;
  if (isInline()) return outputs;
  endWithEngine();
  try {
    return await outputs;
  } catch (error) {
    // The run has to fail even if the caller catches the error. Otherwise the engine would delete the fleet's resources.
    if (pulumi.runtime.hasEngine()) process.exitCode = 1;
    throw error;
  } finally {
    if (hasRunFailed()) {
      void pulumi.log.error(runFailedText());
      process.exitCode = ALREADY_REPORTED;
    }
    limitProviderWait(() => stackHasOnlyFleet(fleet));
  }
}

/** Returns whether the program and the state contain only the fleet. Only then is it safe to stop the providers. */
async function stackHasOnlyFleet(fleet: pulumi.Resource): Promise<boolean> {
  const resources = childrenOf(pulumi.runtime.getStackResource());
  const isOurs = (one: pulumi.Resource) => one === fleet || one instanceof pulumi.StackReference;
  return (
    resources.includes(fleet) && resources.every(isOurs) && !hasOtherResources(await stackState())
  );
}
