/** `fleet install` runs the installer on a Mac, and asks for the password that its sudo needs. */

import { Command, Option } from "commander";
import { forOption } from "../shared/options/forOption";
import { notes } from "../shared/options/helpText";
import { inventoryOption, stackOption } from "../shared/stack/settings";
import { UsageError } from "../shared/terminal/usageError";
import { type InstallOptions } from "./common";

export function installCommand(): Command {
  return new Command("install")
    .description(
      "Send a Mac its folder of the last up, run the installer there, and remove the folder.",
    )
    .argument("<host>", "a host with p2p_managed: installer")
    .addOption(
      new Option("--check", "only check the Mac, and change nothing").conflicts("uninstall"),
    )
    .option("--uninstall", "remove the node; its data stays")
    .addOption(
      new Option("--rollback", "return the Mac to its previous release").conflicts([
        "check",
        "uninstall",
        "force",
      ]),
    )
    .addOption(
      new Option("--restart", "restart or start its daemon, with the code that it has").conflicts([
        "check",
        "uninstall",
        "rollback",
        "force",
        "folder",
      ]),
    )
    .addOption(forOption())
    .option("--force", "go ahead even if the folder's code was rejected or rolled back")
    .addOption(
      new Option(
        "--folder <digest>",
        "install only the folder that a deploy has named; --force then undoes only the Mac's own rollback",
      ).conflicts(["rollback", "uninstall"]),
    )
    .option("--end-jobs", "go ahead even if that ends a training job")
    .option("--leave-data", "go ahead in a move of the leader even if data stays behind")
    .option("--allow-downgrade", "go ahead even if a newer p2p-fleet has installed the node")
    .option("--claim-hosts", "go ahead even if the Mac belongs to another stack")
    .addOption(inventoryOption())
    .addOption(stackOption())
    .addHelpText(
      "after",
      notes(
        "If sudo needs a password there, it is asked for, or read from standard input. Unlike deploy and rollback, this does not check the quorum. If no canary has tried the code yet, a terminal asks first, and a script gets a warning. On a leader, it fails if the workers' claims are refused afterwards. After Ctrl-C, an installer that has begun finishes.",
        "Exit codes: 0 done, 1 failed, refused or waiting for training, 2 wrong usage, 130 interrupted, 255 no login.",
        "Example: fleet install studio --check",
      ),
    )
    .action(async (host: string, options: InstallOptions) => {
      if (options.for !== undefined && !options.rollback)
        throw new UsageError("--for needs --rollback; an installation has --folder instead");
      const { install } = await import("./run");
      process.exitCode = await install(host, options);
    });
}
