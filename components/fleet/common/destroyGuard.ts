/** Decides whether `pulumi destroy` may delete a fleet's resources, by what the stack's state says. Pure. */

import { isLeftOutBy, type Selection } from "./engineCommand";
import { type StackResources } from "./placement";

/** Without `--run-program`, the engine prints only the name of the hook that stops it. So this text is that name too. */
export const DESTROY_REFUSED =
  "this would cut off the hosts that still run p2p-fleet. Remove the fleet with: npx fleet destroy";

/** `fleet destroy` sets this variable, because it uninstalls the Macs itself, and names those that it has to leave. */
export const HANDLES_MACS = "FLEET_DESTROY_HANDLES_MACS";

/** A program cannot read the hooks in the state, so the component with the hook also has this output. */
export const GUARD_OUTPUT = "refusesDestroy";

/** Returns whether the fleet's resources have the hook, or undefined if no run has decided that yet. */
export function hasGuard(resources: StackResources): boolean | undefined {
  return Object.values(resources)
    .map(({ outputs }) => outputs?.[GUARD_OUTPUT])
    .find((value) => typeof value === "boolean");
}

/** Returns whether `--target` or `--exclude` keeps a destroy away from all of these resources. */
export const sparesAll = (urns: readonly string[], selection: Selection | undefined): boolean =>
  selection?.isExact === true && urns.every((urn) => isLeftOutBy(selection, urn));
