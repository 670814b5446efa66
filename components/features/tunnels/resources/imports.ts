/** Has the resource options for objects that exist before the engine imports them, such as the tunnels that `up` creates. */

import * as pulumi from "@pulumi/pulumi";
import { type Registration } from "../stateEntries";

/**
 * Returns the `import` option, unless the state has the object already. A second import could end with its deletion.
 * @param ownerId is the ID of the account or zone that has the object
 */
export function importOnce(ownerId: string, { id, isInState }: Registration): { import?: string } {
  return id === null || isInState ? {} : { import: `${ownerId}/${id}` };
}

/**
 * Returns these inputs for `ignoreChanges` in the preview of an import, and none otherwise. They may still differ then,
 * because only `up` updates an object before it is imported.
 */
export function updatedBeforeImport({ id, isInState }: Registration, inputs: string[]): string[] {
  return id !== null && !isInState && pulumi.runtime.isDryRun() ? inputs : [];
}
