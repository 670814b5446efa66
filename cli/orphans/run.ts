/** Finds objects that no host uses, and removes ours. */

import { planOptionsOf } from "../../components/fleet/settings/planOptions";
import { planOrErrors, readInventory } from "../shared/inventory/inventoryFile";
import { type Found, findAndRemove } from "../shared/leftovers/findAndRemove";
import { orphanServices } from "../shared/leftovers/services";
import { readStack } from "../shared/leftovers/stack";
import { settingsIn } from "../shared/stack/config";
import { NETWORK } from "../shared/stack/mistakes";
import { renderTable } from "../shared/terminal/table";
import { printJson, tableWidth } from "../shared/terminal/terminal";
import { UsageError } from "../shared/terminal/usageError";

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
