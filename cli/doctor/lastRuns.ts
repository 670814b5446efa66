/** What is known of the stack's last runs. */

import { lastSignOfLife, readRecords } from "../../components/features/repair/records";
import { type Outputs } from "../../components/fleet/common/record";
import { type Connector } from "../../components/host/connector";
import { type DeployHostPlan } from "../../hosts/plan/types";
import { chooseFleet } from "../shared/stack/fleetOutputs";
import { exportStateWith } from "../shared/stack/state";
import { type ProductionStack } from "./production";
import { type PulumiCall } from "./pulumiCall";

/** Reads the state, which unlike the outputs needs no passphrase. @throws Error */
export async function lastOutputs(
  pulumi: PulumiCall,
  stack: string,
  env: NodeJS.ProcessEnv,
): Promise<Outputs> {
  return chooseFleet(await exportStateWith(pulumi, "--stack", stack), env) ?? {};
}

/** Returns when `fleet repair` last ran. It asks hosts, because a pass without work leaves nothing in Pulumi's backend. */
export async function askOfPasses(
  recordHosts: readonly DeployHostPlan[],
  connector?: Connector,
): Promise<Pick<ProductionStack, "passMinutes" | "notes">> {
  const records = await readRecords(recordHosts, connector);
  if (!records) return { passMinutes: undefined };
  const at = lastSignOfLife(records);
  if (at === null) return { notes: records, passMinutes: null };
  return {
    notes: records,
    passMinutes: Math.max(0, Math.floor((Date.now() - Date.parse(at)) / 60_000)),
  };
}
