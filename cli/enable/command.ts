/** `fleet enable` switches on hosts that `sync` or `import` added, and pins their keys. */

import { Command } from "commander";
import { notes } from "../shared/options/helpText";
import { inventoryOption, stackOption } from "../shared/stack/settings";
import { type EnableOptions } from "./run";

export function enableCommand(): Command {
  return new Command("enable")
    .description("Switch hosts on in the inventory, and pin their SSH keys.")
    .argument("<hosts...>", "names or patterns with * and ?, such as 'vast-*,h1'")
    .option("--path <folder>", "their ringrift_path (default: their own, or that of similar hosts)")
    .addOption(inventoryOption())
    .addOption(stackOption())
    .option("-n, --dry-run", "show the changes; write nothing and contact no host")
    .option("--no-trust", "contact no host; fleet trust pins the keys later")
    .option("-y, --yes", "record the keys without asking")
    .option("--json", "print JSON (docs/reference/json.md); records keys only with --yes")
    .addHelpText(
      "after",
      notes(
        "Comments and layout of the file stay. A file without voters gets its first ones, and a coordinator. Nothing is deployed before the next up.",
        "A host with a status such as stopped or retired stays off: a pattern passes over it, and its name is refused. Patterns also pass over proxies and logins as git.",
        "Exit codes: 0 every host is switched on and pinned, 1 some are not, 2 wrong usage.",
        "Example: fleet enable 'vast-*'",
      ),
    )
    .action(async (hosts: string[], options: EnableOptions) => {
      const { runEnable } = await import("./run");
      await runEnable(hosts, options);
    });
}
