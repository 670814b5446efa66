/**
 * How often the Pulumi CLI saves the state. Without Pulumi's service it writes all of it twice for each command that changes,
 * which takes time and memory that grow with the square of the hosts (docs/reference/scale.md#size-of-the-state).
 */

import { recapVariable } from "./recapFile";

/** The CLI's own setting: it saves once, at the end. */
export const SAVE_ONCE = "PULUMI_SKIP_CHECKPOINTS";
/** Hosts from which on that saves much, and a run has to be careful with memory. */
export const MANY_HOSTS = 100;

/** The CLI calls every stack's organization so where it has no service. */
const NO_SERVICE = "organization";

/**
 * @param changing hosts that the run will change
 * @param environment of the run
 * @returns what to do instead, where it is worth it
 */
export function adviseOnSaves(
  changing: number,
  organization: string,
  environment: NodeJS.ProcessEnv,
): string | undefined {
  if (changing < MANY_HOSTS || organization !== NO_SERVICE) return undefined;
  // `fleet up` has chosen already.
  const chosen = [SAVE_ONCE, recapVariable("preview"), recapVariable("up")];
  if (chosen.some((name) => environment[name] !== undefined)) return undefined;
  if (environment["PULUMI_ENGINE"] === "embedded") return undefined;
  return (
    `${changing} hosts will change, and Pulumi saves the whole state twice for each. Where the program has no other resources, ` +
    "`npx fleet up` saves it once, and needs much less time and memory (docs/reference/scale.md#size-of-the-state)"
  );
}
