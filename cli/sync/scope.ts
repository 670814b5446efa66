/**
 * A list covers one account, region or project, and a command that fails leaves no trace in a pipe. So a host's entry
 * records the scope in which its machine was seen, and only a list of that scope proves that it is gone. Pure.
 */

import { type Host } from "../../hosts/checkedInventory";
import { SCOPE_KEY } from "../../hosts/providers";
import { type Instance } from "../../hosts/providers/instance";

/**
 * Gives each machine of one account's list a label as its scope, because such a list does not name the account. A
 * machine keeps the label of its entry, or else takes that of another listed entry. A new label has a machine's ID, so
 * that two accounts get different ones, also in two copies of the file.
 */
export function withAccountLabels(
  instances: readonly Instance[],
  matched: ReadonlyMap<Host, Instance>,
): Instance[] {
  const labels = new Map(
    [...matched].flatMap(([{ providerScope }, instance]) =>
      providerScope === undefined ? [] : [[instance, providerScope] as const],
    ),
  );
  const [firstId] = instances.map(({ id }) => id).sort();
  const [shared = `account-${firstId}`] = labels.values();
  return instances.map((instance) => ({ ...instance, scope: labels.get(instance) ?? shared }));
}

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
