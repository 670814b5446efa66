/** Looks at Cloudflare and Tailscale after `pulumi destroy`, for what a killed run has made and no state had. */

import { MIN_AGE } from "../orphans/orphan";
import { findAndRemove } from "../orphans/run";
import { type OrphanServiceArgs, orphanServices } from "../orphans/services";
import { readStack } from "../orphans/stack";

export type SearchScope = Pick<OrphanServiceArgs, "settings" | "fleet" | "plan">;

/** Returns a line for each such object, and for each API that could not be asked. It deletes nothing. */
export async function describeOrphans(stack: string, scope: SearchScope): Promise<string[]> {
  const settings = { ...scope.settings, state: "absent", probe: false } as const;
  // Beside a shard, the objects of the other stacks are still in use.
  if (settings.shard?.voters || !(settings.tailnet || settings.cloudflare)) return [];
  // No run is creating anything now, so young objects count too.
  const now = new Date(Date.now() + MIN_AGE.milliseconds);
  const services = orphanServices({ ...scope, stack: readStack(stack), settings, now });
  const { orphans, failures } = await findAndRemove(services, false);
  const ifOurs = `npx fleet orphans --remove --stack ${stack} deletes it once it is ${MIN_AGE.text} old`;
  const otherwise = "if it is the fleet's, delete it by hand";
  return [
    // The run has named the devices already.
    ...orphans
      .filter(({ kind }) => kind !== "device")
      .map((one) => `the unrecorded ${one.kind} ${one.name}; ${one.isOurs ? ifOurs : otherwise}`),
    ...failures.map((why) => `any unrecorded object, because the search has failed: ${why}`),
  ];
}
