/** Looks for what the last run of `fleet destroy` cannot know: objects that no state had, and what is on the Macs. */

import { commandLine } from "../../components/fleet/next/commandLine";
import { askHosts } from "../../components/host/probe/askHosts";
import { withSsh } from "../../components/host/sshConnector";
import { hostsWithFolder } from "../../hosts/plan/selfManaged";
import { findAndRemove } from "../shared/leftovers/findAndRemove";
import { MIN_AGE } from "../shared/leftovers/orphan";
import { orphanServices } from "../shared/leftovers/services";
import { readStack } from "../shared/leftovers/stack";
import { type OrphanServiceArgs } from "../shared/leftovers/tailnet";

export type SearchScope = Pick<OrphanServiceArgs, "settings" | "fleet" | "plan">;

/** Returns a line for each object that a killed run has left, and for each API that could not be asked. It deletes nothing. */
export async function describeOrphans(stack: string, scope: SearchScope): Promise<string[]> {
  const settings = { ...scope.settings, state: "absent", probe: false } as const;
  // Beside a shard, the objects of the other stacks are still in use.
  if (settings.shard?.voters || !(settings.tailnet || settings.cloudflare)) return [];
  // No run is creating anything now, so young objects count too.
  const now = new Date(Date.now() + MIN_AGE.milliseconds);
  const services = orphanServices({ ...scope, stack: readStack(stack), settings, now });
  const { orphans, failures } = await findAndRemove(services, false);
  const ifOurs = `${commandLine({ stack }, "orphans", "--remove")} deletes it once it is ${MIN_AGE.text} old`;
  const otherwise = "if it is the fleet's, delete it by hand";
  return [
    // The run has named the devices already.
    ...orphans
      .filter(({ kind }) => kind !== "device")
      .map((one) => `the unrecorded ${one.kind} ${one.name}; ${one.isOurs ? ifOurs : otherwise}`),
    ...failures.map((why) => `any unrecorded object, because the search has failed: ${why}`),
  ];
}

/** Returns the Macs that say that they are uninstalled. A run cannot ask those whose sudo needs a password. */
export async function cleanMacs({ plan, settings }: SearchScope): Promise<string[]> {
  const macs = hostsWithFolder(plan).filter(({ byInstaller }) => byInstaller);
  const answers = await withSsh((connector) => askHosts(macs, connector, settings));
  return [...answers].flatMap(([name, { release }]) => (release.current === null ? name : []));
}
