/** `fleet prune` deletes the inventory's entries of machines that are gone. */

import { Command } from "commander";
import { notes } from "../shared/options/helpText";
import { inventoryOption, stackOption } from "../shared/stack/settings";
import { type PruneOptions } from "./run";

export function pruneCommand(): Command {
  return new Command("prune")
    .description("Delete the inventory's entries of retired, terminated and destroyed machines.")
    .addOption(inventoryOption())
    .addOption(stackOption())
    .option("-n, --dry-run", "only show the diff")
    .option("-y, --yes", "delete them without asking")
    .option("--json", "print JSON (docs/reference/json.md); deletes only with --yes")
    .addHelpText(
      "after",
      notes(
        "An entry stays if a run still has to uninstall its host or revoke its access, or if the rest of the file refers to it. No host is contacted, and no data is deleted.",
        "Give rented machines back first, or fleet sync adds them again. Stop old daemons of your own there too: RingRift takes a node without an entry for a worker.",
        "Exit codes: 0 done, 1 not confirmed, or the inventory has errors, 2 wrong usage, or the stack is not certain, or its state cannot be read.",
      ),
    )
    .action(async (options: PruneOptions) => {
      const { runPrune } = await import("./run");
      await runPrune(options);
    });
}
