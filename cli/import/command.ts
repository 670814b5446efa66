/** `fleet import` converts an Ansible inventory or an ssh_config to this project's inventory. */

import { Command } from "commander";
import { notes } from "../shared/options/helpText";
import { type ImportOptions } from "./run";

export function importCommand(): Command {
  return new Command("import")
    .description("Turn an Ansible inventory or an ssh_config into an inventory.")
    .argument(
      "<file>",
      "an Ansible inventory (INI, YAML, JSON, or a folder) or an ssh_config; - reads standard input",
    )
    .option("-o, --output <file>", "write to a file; by default to standard output")
    .option("--force", "replace the output file if it exists")
    .option("--json", "print JSON (docs/reference/json.md)")
    .addHelpText(
      "after",
      notes(
        "Addresses, ports, users, key files and jump hosts are taken over, also from group_vars, host_vars and included files; whatever is left out is named on standard error. Every host is switched off (p2p_enabled: false) until `fleet enable` switches it on.",
        "Exit codes: 0 done, 2 wrong usage, or the file cannot be imported.",
      ),
    )
    .action(async (file: string, options: ImportOptions) => {
      const { runImport } = await import("./run");
      runImport(file, options);
    });
}
