/** Cloudflare's objects in the engine's state, and how an entry is removed without a call to the provider. */

import * as pulumi from "@pulumi/pulumi";
import {
  forgottenName,
  type KnownObjects,
  readEntries,
  type StateEntries,
  type StateEntry,
} from "../stateEntries";
import { type Scope, TOP_LEVEL } from "../../fleet/resources/scope";
import { resourcesOf } from "../../fleet/placement";
import { isRefreshing, stackState } from "../../fleet/resources/stackRun";

/**
 * Reads Cloudflare's entries from the state itself. The stack's outputs are only those of finished runs, and importing
 * an object that is already in the state would end with its deletion.
 */
export async function stateEntries({ prefix }: Scope = TOP_LEVEL): Promise<StateEntries> {
  return readEntries(resourcesOf(await stackState(), prefix), prefix);
}

class Forgotten extends pulumi.CustomResource {}

/**
 * Removes entries whose objects were deleted at Cloudflare, because the provider would fail to delete them (404). They
 * are marked as retained, so that the first run that does not register them removes them without a call. That is the
 * next run that finds a deleted object, because removing them alone would show as a change.
 * @param passedOn entries whose objects another stack has now
 */
export async function forget(
  scope: Scope | undefined,
  objects: KnownObjects,
  forgotten: readonly StateEntry[],
  passedOn: readonly StateEntry[] = [],
): Promise<void> {
  // A refresh has dropped these entries before the program starts, so the engine would take a registration for a new object.
  const isDropped = isRefreshing();
  const deleted = objects.gone();
  const gone = isDropped
    ? passedOn.filter((one) => !deleted.includes(one))
    : [...new Set([...deleted, ...passedOn])];
  const taken = new Set(forgotten.map(({ name }) => name));
  for (const entry of gone) {
    // A host that comes back from another stack and leaves again has the same tunnel.
    let name = forgottenName(entry);
    while (taken.has(name)) name += " again";
    await register(scope, entry.type, name, [entry.urn]);
  }
  if (gone.length === 0 && !isDropped)
    for (const { type, name } of forgotten) await register(scope, type, name);
}

async function register(
  scope: Scope | undefined,
  type: string,
  name: string,
  aliases: string[] = [],
): Promise<void> {
  const { version } = (await import("@pulumi/cloudflare/package.json")) as { version: string };
  const { prefix, parent } = scope ?? TOP_LEVEL;
  const options = { parent, aliases, ignoreChanges: ["*"], retainOnDelete: true, version };
  new Forgotten(type, prefix + name, {}, options);
}
