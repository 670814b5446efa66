/** `fleet init`: creates a team's own project, which needs only the installed package. */

import { Command } from "commander";
import { notes } from "../helpText";
import { type InitOptions } from "./run";

export function initCommand(): Command {
  return new Command("init")
    .description("Write a project of your own: program, settings, inventory and CI workflow.")
    .argument("[folder]", "folder; created if it is missing", ".")
    .option("--from <file>", "hosts to start with: an Ansible inventory or an ssh_config")
    .option("--stack <name>", "name of the stack", "prod")
    .option("-y, --yes", "do not ask")
    .option("--json", "print JSON (docs/json.md)")
    .addHelpText(
      "after",
      notes(
        "Existing files are never changed. Nothing is installed, and no host is contacted.",
        "Exit codes: 0 written, 2 wrong usage, or the hosts cannot be imported.",
        "Example: fleet init my-fleet --from ~/.ssh/config",
      ),
    )
    .action(async (folder: string, options: InitOptions) => {
      const { runInit } = await import("./run");
      await runInit(folder, options);
    });
}
