/** What is known of the stack's last runs. */

import { lastSignOfLife, readNotes } from "../../components/features/repair/notes";
import { type Outputs } from "../../components/fleet/common/record";
import { type Connector } from "../../components/host/connector";
import { type DeployHostPlan } from "../../hosts/plan/types";
import { chooseFleet } from "../stack/fleetOutputs";
import { exportStateWith } from "../stack/state";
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
  keepers: readonly DeployHostPlan[],
  connector?: Connector,
): Promise<Pick<ProductionStack, "passMinutes" | "notes">> {
  const notes = await readNotes(keepers, connector);
  if (!notes) return { passMinutes: undefined };
  const at = lastSignOfLife(notes);
  if (at === null) return { notes, passMinutes: null };
  return { notes, passMinutes: Math.max(0, Math.floor((Date.now() - Date.parse(at)) / 60_000)) };
}
