/** Reads Cloudflare's resources from Pulumi's state, and removes resources from it without calling the provider. */

import * as pulumi from "@pulumi/pulumi";
import { resourcesOf } from "../../../fleet/common/placement";
import { isRefreshing, stackRun, stackState } from "../../../fleet/resources/stackRun";
import { type Scope, TOP_LEVEL } from "../../../fleet/run/fleetConfig";
import {
  forgottenName,
  type KnownObjects,
  readEntries,
  type StateEntries,
  type StateEntry,
} from "../stateEntries";

/**
 * Reads Cloudflare's entries from the state itself. The stack's outputs are only those of finished runs, and importing
 * an object that is already in the state would end with its deletion.
 */
export async function stateEntries({ prefix }: Scope = TOP_LEVEL): Promise<StateEntries> {
  return readEntries(resourcesOf(await stackState(), prefix), prefix);
}

class Forgotten extends pulumi.CustomResource {}

/**
 * Removes resources from the state whose objects were deleted at Cloudflare, because the provider would fail to delete
 * them (404). This takes two runs. The first renames the resource and sets `retainOnDelete`. A later run drops it by
 * not registering it. That waits until another object is found deleted, so that an otherwise unchanged run shows no
 * change.
 * @param passedOn lists the resources that another stack has taken over. They are removed in the same way.
 */
export async function forget(
  scope: Scope | undefined,
  objects: KnownObjects,
  forgotten: readonly StateEntry[],
  passedOn: readonly StateEntry[] = [],
): Promise<void> {
  // A refresh has dropped the entries of deleted objects before the program starts, so the engine would take a
  // registration for a new object.
  const wasRefreshed = isRefreshing();
  const deleted = objects.gone();
  for (const { urn } of deleted) stackRun().goneResources.add(urn);
  const entriesToForget = wasRefreshed
    ? passedOn.filter((one) => !deleted.includes(one))
    : [...new Set([...deleted, ...passedOn])];
  const taken = new Set(forgotten.map(({ name }) => name));
  for (const entry of entriesToForget) {
    // The name may be taken already, if the host has moved to another stack before.
    let name = forgottenName(entry);
    while (taken.has(name)) name += " again";
    await register(scope, entry.type, name, [entry.urn]);
  }
  if (entriesToForget.length === 0 && !wasRefreshed)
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
