/** Describes how a host starts its daemon and its services (payload/agent/facts/installed.py). */

import * as z from "zod";
import { lines, list, record } from "../../shared/untrusted";
import { type PreparePresent, type Release } from "../spec";

const value = lines(65536);
const command = z.object({ argv: list(value, 256), environment: record(value, 1024) });

const installed = z.object({
  manager: value,
  user: value,
  folder: value,
  daemon: command,
  /** Has our support services and the team's services, by their names on the host. */
  services: record(command, 64),
});

/** An edited release may hold anything, which must not invalidate the host's other facts. */
export const installedFact = installed.nullish().catch(null);

export type Installed = z.infer<typeof installed>;

/** Returns what a host reports once it has these specs. The values are cleaned like reported ones, so they compare. */
export function installedFrom({ services }: PreparePresent, release: Release): Installed {
  const ofTeam = (release.services ?? []).map(({ name, program }) => ({ name, ...program }));
  return installed.parse({
    manager: release.manager,
    user: release.user,
    folder: release.launch.workingDirectory,
    daemon: release.launch,
    services: Object.fromEntries([...services, ...ofTeam].map((one) => [one.name, one])),
  });
}
