/** Sets Pulumi's own variables that an `up` of a fleet needs. The user's environment and options win over them. */

import { PARALLELISM } from "../../../components/fleet/run/stepNotes";
import { loadStackContext } from "../stack/settings";

/** Returns the variables for a stack and a folder as they were given on the command line. */
export function upEnvironment(stack: string | undefined, folder = "."): Record<string, string> {
  // Otherwise one lost session would stop the other hosts, and the run would have no recap.
  return { ...PARALLELISM, ...(usesPlugin(stack, folder) && { PULUMI_CONTINUE_ON_ERROR: "true" }) };
}

function usesPlugin(stack: string | undefined, folder: string): boolean {
  if (stack === undefined) return false;
  const here = process.cwd();
  try {
    process.chdir(folder);
    return loadStackContext(undefined, { stack }, "all").settings.commandRunner === "plugin";
  } catch {
    // Whatever is wrong with the settings, the run itself says.
    return false;
  } finally {
    process.chdir(here);
  }
}
