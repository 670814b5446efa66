/**
 * Lists of AWS and Nebius cover one region or project, and a command that fails leaves no trace in a pipe. So a host's
 * entry records the scope in which its machine was seen, and only a list of that scope proves that it is gone. Pure.
 */

import { type Host } from "../../hosts/checkedInventory";
import { SCOPE_KEY } from "../../hosts/providers";
import { type Instance } from "../../hosts/providers/instance";

/** Returns whether one scope lies within another. A region without an account stands for that region in any account. */
const isWithin = (narrow: string | undefined, wide: string): boolean =>
  narrow === wide || narrow?.endsWith(`/${wide}`) === true;

/** Returns whether the list has machines of the host's scope. An empty list does not name its scope. */
export function coversHost(instances: readonly Instance[], { providerScope }: Host): boolean {
  return (
    providerScope !== undefined && instances.some(({ scope }) => isWithin(scope, providerScope))
  );
}

/** Returns the scope to write, or nothing if the list names none, or the file has it. */
export function scopeValues(
  { scope, state }: Instance,
  present?: string,
): Readonly<Record<string, string>> {
  const isKnown = scope === undefined || state === "gone" || isWithin(present, scope);
  return isKnown ? {} : { [SCOPE_KEY]: scope };
}
