/** Has the resource options for objects that exist before the engine imports them, such as the tunnels that `up` creates. */

import * as pulumi from "@pulumi/pulumi";
import { stackRun } from "../../../fleet/resources/stackRun";
import { type Registration } from "../stateEntries";

const WHY_IMPORTED =
  'Pulumi counts new tunnels, DNS names and Access objects as "imported", where the preview said "to create": up creates them through Cloudflare\'s API, and then hands them to Pulumi';

/** Has the runs that have said that already. */
const explained = new WeakSet<object>();

/**
 * Returns the `import` option, unless the state has the object already. A second import could end with its deletion.
 * @param ownerId is the ID of the account or zone that has the object
 */
export function importOnce(ownerId: string, { id, isInState }: Registration): { import?: string } {
  if (id === null || isInState) return {};
  if (!pulumi.runtime.isDryRun() && !explained.has(stackRun())) {
    explained.add(stackRun());
    void pulumi.log.info(WHY_IMPORTED);
  }
  return { import: `${ownerId}/${id}` };
}

/**
 * Returns these inputs for `ignoreChanges` in the preview of an import, and none otherwise. They may still differ then,
 * because only `up` updates an object before it is imported.
 */
export function updatedBeforeImport({ id, isInState }: Registration, inputs: string[]): string[] {
  return id !== null && !isInState && pulumi.runtime.isDryRun() ? inputs : [];
}
