/** `fleet leader`: shows who leads, or edits the inventory so that another host does. */

import { Command } from "commander";
import { notes } from "../shared/options/helpText";
import { inventoryOption, stackOption, probeSecondsOption } from "../shared/stack/settings";
import { UsageError } from "../shared/terminal/usageError";
import { type LeaderOptions } from "./options";

export function leaderCommand(): Command {
  return new Command("leader")
    .description("Show who leads and who follows whom, or choose another leader.")
    .argument("[name]", "the host that is to lead; shows the edit of the inventory as a diff")
    .option("--write", "change the file; comments, order and quotes stay")
    .option(
      "--accept-loss",
      "go on with the leader's data as it is, after a loss or a large deletion",
    )
    .option("--json", "print JSON (docs/reference/json.md)")
    .addOption(inventoryOption())
    .addOption(stackOption())
    .option("--controller <host>", "the host on which this runs")
    .option("--parallel <n>", "how many hosts are probed at the same time", "64")
    .addOption(probeSecondsOption())
    .addHelpText(
      "after",
      notes(
        "With a name, it says what becomes of the leader's data. Only the voters are contacted, for the age of the standby's copy, and the edit also works while every host is down. The next up makes the move.",
        "Exit codes without a name: 0 there is one leader, or the daemons have just started, 1 there is none, more than one, or it is unknown, 2 wrong usage.",
        "Exit codes with a name: 0 the edit was shown or made, or none is needed, 1 the file cannot be used or edited safely, 2 wrong usage, or that host cannot lead.",
        "Exit codes with --accept-loss: 0 a loss or a deletion was accepted, 1 there is none, or no host could be told, 2 wrong usage.",
        "Example: fleet leader hub-b --write && fleet up",
      ),
    )
    .action(async (name: string | undefined, options: LeaderOptions) => {
      if (options.acceptLoss) {
        if (name !== undefined || options.write || options.json)
          throw new UsageError("--accept-loss takes no name, --write or --json");
        const { runAcceptLoss } = await import("./acceptLoss");
        return runAcceptLoss(options);
      }
      if (name !== undefined) {
        const { chooseLeader } = await import("./choose");
        return chooseLeader(name, options);
      }
      if (options.write)
        throw new UsageError("--write needs the name of a host", "npx fleet leader NAME --write");
      const { showLeader } = await import("./show");
      await showLeader(options);
    });
}
