/**
 * Clears the pending creations of a killed run. The real CLI keeps them in the state and prints a warning at every
 * later `up`, although the program finds such objects and adopts or recreates them.
 */

import { exportStateWith, type Pulumi } from "../stack/state";

/** Returns whether this program has created the resource. A team's own project may contain others. */
const isOurs = (urn: string): boolean => /(::|\$)p2p:components:/.test(urn);

/**
 * Removes the pending creations after a successful `up`, with a message on standard error.
 * @param pulumi runs a Pulumi command on the stack and returns its output; throws if the command fails
 */
export async function clearPendingCreates(pulumi: Pulumi): Promise<void> {
  // Failing here must not make a successful run fail.
  const state = await exportStateWith(pulumi).catch(() => undefined);
  const creations = state?.pending.filter(({ type }) => type === "creating") ?? [];
  const urns = creations.map(({ resource }) => resource.urn);
  const stack = state?.resources.find(({ type }) => type === "pulumi:pulumi:Stack")?.urn;
  if (urns.length === 0 || stack === undefined) return;
  const others = urns.filter((urn) => !isOurs(urn));
  if (others.length > 0) {
    say(
      "A killed run left the creation of these unfinished. Check whether they exist, then run `pulumi refresh`, which asks what to do with each:",
      ...others.map((urn) => `  ${urn}`),
    );
    return;
  }
  const clear = ["refresh", "--clear-pending-creates"];
  const what = urns.length === 1 ? "1 creation" : `${urns.length} creations`;
  try {
    // Targets the stack itself, which has nothing to refresh: only the pending creations are removed.
    await pulumi(...clear, "--target", stack, "--yes", "--skip-preview", "--non-interactive");
    say(`Cleared from the state: ${what} that a killed run left unfinished.`);
  } catch (error) {
    say(
      `warning: the state still has ${what} that a killed run left unfinished; to clear it: pulumi ${clear.join(" ")}`,
      (error as Error).message,
    );
  }
}

function say(...lines: readonly string[]): void {
  process.stderr.write(lines.map((line) => `${line}\n`).join(""));
}
