/** Reads what the backend knows of the stack's last runs. No host is contacted. */

import * as z from "zod";
import { type Outputs } from "../../components/fleet/record";
import { PASS_MESSAGE } from "../repair/options";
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

const history = z.array(
  z.object({
    message: z.string().optional(),
    startTime: z.string(),
    result: z.string().optional(),
  }),
);

/**
 * Returns the minutes since the last successful pass of `fleet repair`.
 * @returns null if none of the last runs is such a pass; undefined if the history cannot be read
 */
export async function minutesSincePass(
  pulumi: PulumiCall,
  stack: string,
): Promise<number | null | undefined> {
  try {
    const text = await pulumi("stack", "history", "--json", "--page-size", "50", "--stack", stack);
    const pass = history
      .parse(parsePulumi(text))
      .find(({ message, result }) => message === PASS_MESSAGE && result === "succeeded");
    return pass
      ? Math.max(0, Math.floor((Date.now() - Date.parse(pass.startTime)) / 60_000))
      : null;
  } catch {
    return undefined;
  }
}
