/** Decides whether `pulumi destroy` may delete a fleet's resources, by what the stack's state says. Pure. */

import { isLeftOutBy, type Selection } from "./engineCommand";
import { type StackResources } from "./placement";
import { nameInUrn } from "./record";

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

/**
 * The engine deletes first what has the longest chain of dependencies. So the component with the hook hangs from these
 * empty ones, which make a longer chain than any other resource of the fleet has. If it depended on the tunnels instead,
 * one that fails would keep the hook from the state, and none could be deleted by `--target` or `pulumi state delete`.
 */
export const GUARD_CHAIN = [1, 2, 3, 4, 5, 6].map((link) => `delete guard ${link}`);

export function hasGuardChain(resources: StackResources, prefix: string): boolean {
  const names = new Set(Object.keys(resources).map(nameInUrn));
  return GUARD_CHAIN.every((link) => names.has(prefix + link));
}

/** Returns whether `--target` or `--exclude` keeps a destroy away from all of these resources. */
export const sparesAll = (urns: readonly string[], selection: Selection | undefined): boolean =>
  selection?.isExact === true && urns.every((urn) => isLeftOutBy(selection, urn));
