/** `fleet ssh` logs in to a host with the settings of its inventory entry. */

import { Command } from "commander";
import { notes } from "./shared/options/helpText";
import { type InventoryOptions } from "./shared/remote/target";
import { inventoryOption, stackOption } from "./shared/stack/settings";

export function sshCommand(): Command {
  return new Command("ssh")
    .description("Log in to a host of the inventory, or run a command there.")
    .argument("<host>")
    .argument("[command...]", "words for its login shell, joined by spaces")
    .addOption(inventoryOption())
    .addOption(stackOption())
    .passThroughOptions()
    .addHelpText(
      "after",
      notes(
        "Address, user, key and jump host are the inventory's, and the host has to show its pinned key. Options stand before the host; what follows it is the command.",
        "Exit codes: the command's own, 255 no login, 1 the inventory cannot be used, 2 wrong usage.",
      ),
    )
    .action(async (host: string, [first, ...rest]: string[], options: InventoryOptions) => {
      const { findTarget } = await import("./shared/remote/target");
      const target = findTarget(host, options);
      if (!target) return;
      const { runSsh } = await import("./shared/remote/sshClient");
      // Like with exec, the command may follow `--`.
      const words = first === undefined || first === "--" ? rest : [first, ...rest];
      process.exitCode = await runSsh(target, words.length > 0 ? words.join(" ") : undefined);
    });
}
