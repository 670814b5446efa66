/**
 * Lists of AWS and Nebius cover one region or project, and a command that fails leaves no trace in a pipe. So a host's
 * entry records the scope in which its machine was seen, and only a list of that scope proves that it is gone. Pure.
 */

import { type Host } from "../../hosts/checkedInventory";
import { SCOPE_KEY } from "../../hosts/providers";
import { type Instance, isId, textAt } from "./instance";

/** Returns a scope such as `123456789012/us-east-1`, without the account if a query has removed that. */
export function awsScope(item: unknown): string | undefined {
  // Also of local zones, such as us-west-2-lax-1a.
  const [region] =
    /^[a-z]+(-[a-z]+)+-\d+/.exec(textAt(item, "Placement", "AvailabilityZone")) ?? [];
  const account = textAt(item, "OwnerId") || textAt(item, "NetworkInterfaces", 0, "OwnerId");
  return region !== undefined && /^\d{12}$/.test(account) ? `${account}/${region}` : region;
}

export function nebiusScope(item: unknown): string | undefined {
  const project = textAt(item, "metadata", "parent_id");
  return isId(project) ? project : undefined;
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
