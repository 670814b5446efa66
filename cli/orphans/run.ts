/** Finds objects that no host uses, and removes ours. */

import { planOptionsOf } from "../../components/fleet/settings/planOptions";
import { planOrErrors, readInventory } from "../common/inventoryFile";
import { renderTable } from "../common/table";
import { printJson, tableWidth } from "../common/terminal";
import { UsageError } from "../common/usageError";
import { settingsIn } from "../stack/config";
import { NETWORK } from "../stack/mistakes";
import { type Orphan } from "./orphan";
import { type OrphanService, orphanServices } from "./services";
import { readStack } from "./stack";

export interface OrphansOptions {
  readonly file?: string;
  readonly stack?: string;
  readonly remove?: boolean;
  readonly json?: boolean;
}

export async function runOrphans({ file, stack, remove, json }: OrphansOptions): Promise<void> {
  const known = readStack(stack);
  if (remove && known.isInterrupted)
    throw new UsageError(
      "the stack's last run was interrupted, or one is running: what it has created may not be in the state yet",
      "let it finish, or run fleet up; then try again",
    );
  if (known.whyTooNew !== undefined) {
    if (remove) throw new UsageError(known.whyTooNew);
    process.stderr.write(`warning: ${known.whyTooNew}\n`);
  }
  const settings = settingsIn(known.config, [
    ...NETWORK,
    "inventory",
    "controller",
    "shard",
    "state",
    "probe",
    "probeParallel",
    "probeSeconds",
  ]);
  const inventory = file ?? settings.inventory;
  const planned = planOrErrors(readInventory(inventory), inventory, planOptionsOf(settings));
  if (!planned) return;
  const services = orphanServices({ stack: known, settings, ...planned, now: new Date() });
  if (services.length === 0)
    throw new UsageError("nothing to search: the stack has neither p2p:tailnet nor p2p:cloudflare");
  const found = await findAndRemove(services, remove === true);
  if (json) printJson(found);
  else process.stdout.write(renderOrphans(found, remove === true));
  for (const failure of found.failures) process.stderr.write(`fleet: ${failure}\n`);
  const isClean = found.orphans.every(({ removed }) => removed) && found.failures.length === 0;
  process.exitCode = isClean ? 0 : 1;
}

export interface Found {
  readonly orphans: readonly (Orphan & { readonly removed: boolean })[];
  /** Why something could not be checked or removed. */
  readonly failures: readonly string[];
}

/** Searches all services, and removes our orphans if asked to. If one service fails, the other is still checked. */
export async function findAndRemove(
  services: readonly OrphanService[],
  isRemoving: boolean,
): Promise<Found> {
  const failures: string[] = [];
  const attempt = async <T>(work: Promise<T>): Promise<T | undefined> => {
    try {
      return await work;
    } catch (error) {
      failures.push((error as Error).message);
      return undefined;
    }
  };
  const timer = setTimeout(() => process.stderr.write("searching for orphans\n"), 2000);
  const searches = await Promise.all(services.map((place) => attempt(place.find())));
  clearTimeout(timer);
  const orphans: Found["orphans"][number][] = [];
  for (const [index, place] of services.entries()) {
    // In this order, because an object can be removed only after those that refer to it.
    for (const orphan of searches[index] ?? []) {
      const isTried = isRemoving && orphan.isOurs;
      const done = isTried && (await attempt(place.remove(orphan).then(() => true))) === true;
      orphans.push({ ...orphan, removed: done });
    }
  }
  return { orphans, failures };
}

function renderOrphans({ orphans, failures }: Found, isRemoving: boolean): string {
  if (orphans.length === 0) return failures.length > 0 ? "" : "there are no orphans\n";
  const rows = orphans.map(({ kind, name, since, effect, isOurs, removed }) => [
    name,
    kind,
    since?.slice(0, 10) ?? "-",
    removed ? "removed" : isOurs ? effect : `${effect}; not proven to be this stack's`,
  ]);
  const table = renderTable([["NAME", "WHAT", "SINCE", "EFFECT"], ...rows], tableWidth());
  const isOpen = !isRemoving && orphans.some(({ isOurs }) => isOurs);
  return `${table.trimEnd()}\n${isOpen ? "--remove removes those that are this stack's\n" : ""}`;
}
