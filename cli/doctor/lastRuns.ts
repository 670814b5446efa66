/** What is known of the stack's last runs. */

import { type Outputs } from "../../components/fleet/record";
import { type Connector } from "../../components/host/connector";
import { lastSignOfLife, readNotes } from "../../components/repair/notes";
import { type DeployHostPlan } from "../../hosts/plan/types";
import { chooseFleet, recordedOutputs } from "../stack/fleetOutputs";
import { parsePulumi } from "../stack/pulumi";
import { type PulumiCall } from "./pulumiCall";

/** Reads the state, which unlike the outputs needs no passphrase. @throws Error */
export async function lastOutputs(
  pulumi: PulumiCall,
  stack: string,
  env: NodeJS.ProcessEnv,
): Promise<Outputs> {
  const state = parsePulumi(await pulumi("stack", "export", "--stack", stack));
  return chooseFleet(recordedOutputs(state), env["P2P_FLEET"]) ?? {};
}

/**
 * Asks the hosts that keep the passes' notes, because a pass without work leaves nothing in the backend.
 * @returns null if no pass could have acted yet; undefined if no host answers
 */
export async function minutesSincePass(
  keepers: readonly DeployHostPlan[],
  connector?: Connector,
): Promise<number | null | undefined> {
  const notes = await readNotes(keepers, connector);
  if (!notes) return undefined;
  const at = lastSignOfLife(notes);
  return at === null ? null : Math.max(0, Math.floor((Date.now() - Date.parse(at)) / 60_000));
}
