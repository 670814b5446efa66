/**
 * Advises how often the Pulumi CLI should save the state. Without Pulumi's service it writes all of it twice for each
 * command that changes, which takes time and memory that grow with the square of the hosts
 * (docs/reference/scale.md#size-of-the-state).
 */

import { recapVariable } from "../common/recapFile";

/** With this variable of its own, the CLI saves once, at the end. */
export const SAVE_ONCE = "PULUMI_SKIP_CHECKPOINTS";
/** From this many hosts on, `fleet up` has the state saved once. */
export const SAVE_ONCE_HOSTS = 20;
/** From this many hosts on, saving once spares much time, and a run has to be careful with memory. */
export const MANY_HOSTS = 100;

/** Without Pulumi's service, every stack's organization has this name. */
const NO_SERVICE = "organization";

/**
 * Advises the user to run `fleet up`, if that would be much faster.
 * @param changing the number of hosts that the run will change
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
    `\`npx fleet up\` saves it once, as \`${SAVE_ONCE}=true pulumi up\` does, and needs much less time and memory (docs/reference/scale.md#size-of-the-state)`
  );
}
