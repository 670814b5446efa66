import { type Forge } from "./forge";
import { gitHubOf } from "./github";
import { gitLabOf } from "./gitlab";

/** Returns the forge that runs this job, or undefined outside of CI, and in other CI systems. */
export function forgeOf(env: NodeJS.ProcessEnv): Forge | undefined {
  return gitHubOf(env) ?? gitLabOf(env);
}
