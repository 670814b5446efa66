/** Pulumi's own settings that an `up` of a fleet needs. The user's environment and options win over them. */

import { PARALLELISM } from "../components/fleet/report/stepNotes";
import { loadStackContext } from "./stack/settings";

/** @param stack as given on the command line */
export function upEnvironment(stack: string | undefined): Record<string, string> {
  // Otherwise one lost session would stop the other hosts, and the run would have no recap.
  return { ...PARALLELISM, ...(usesPlugin(stack) && { PULUMI_CONTINUE_ON_ERROR: "true" }) };
}

function usesPlugin(stack: string | undefined): boolean {
  try {
    return loadStackContext(undefined, { stack }).settings.commandRunner === "plugin";
  } catch {
    // Whatever is wrong with the settings, the run itself says.
    return false;
  }
}
