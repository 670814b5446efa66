/** Lists the steps of one run, which is an `up` or a preview. The decisions are made in other files. */

import * as pulumi from "@pulumi/pulumi";
import { type Connector } from "../../host/connector";
import { reportWaitsTo, withConnectionPool, withSsh } from "../../host/sshConnector";
import { planInventory } from "../resources/inventory";
import { withPreviewLog } from "../resources/previewLog";
import { type FleetConfig } from "../run/fleetConfig";
import { type CommonOutputs, type Feature, Features, type RunStart } from "../run/hooks";
import { refuseOtherStacksFleet } from "./firstRun";
import { makeTasks, probeFleetForGoals } from "./makeTasks";
import { checkContact, probeAgain } from "./probe";
import { report } from "./runReport";
import { runRollout } from "./runRollout";
import { beginRun } from "./runStart";

/**
 * Makes one run, and returns the stack's outputs.
 * @param connector reaches the hosts; the default uses SSH
 */
export function convergeFleet(
  config: FleetConfig,
  features: readonly Feature[],
  planned = planInventory(config),
  connector?: Connector,
): Promise<CommonOutputs> {
  const runWith = (chosen: Connector) =>
    withPreviewLog(async () => converge(await beginRun(config, planned, chosen), features));
  if (connector) return runWith(connector);
  reportWaitsTo((message) => void pulumi.log.info(message));
  // A preview sends most hosts only one command, so it does not keep their agents running between commands.
  return withConnectionPool(() => withSsh(runWith, !pulumi.runtime.isDryRun()));
}

async function converge(start: RunStart, all: readonly Feature[]): Promise<CommonOutputs> {
  await refuseOtherStacksFleet(start);
  const features = await Features.begin(all, start);
  const probed = await probeFleetForGoals(start, features);
  const work = await makeTasks(start, features, probed);
  const end = await runRollout(start, features, probed, work);
  await features.finish(end);
  const contact = await checkContact(start, probed, end.results);
  return report(start, features, end, contact, probeAgain(probed.goals, start));
}
