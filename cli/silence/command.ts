/** `fleet silence` mutes the alerts of a host or a provider for some time. */

import { Command } from "commander";
import { commandLine } from "../../components/fleet/next/commandLine";
import { notes } from "../shared/options/helpText";
import { inventoryOption, stackOption } from "../shared/stack/settings";
import { UsageError } from "../shared/terminal/usageError";
import { type SilenceOptions } from "./run";

export function silenceCommand(): Command {
  return new Command("silence")
    .description(
      "Silence the alerts of a host or a provider for a while, or list what is silenced.",
    )
    .argument("[name]", "a host or a provider; without it, all silences are listed")
    .argument("[time]", "how long, such as 30m, 2h or 3d")
    .argument("[why]", "the reason, shown in the list")
    .option("--end", "end the silence")
    .addOption(inventoryOption())
    .addOption(stackOption())
    .option("--json", "print JSON (docs/reference/json.md)")
    .addHelpText(
      "after",
      notes(
        "Logs in to the fleet's monitors: those in p2p:monitoring.hosts of the stack, else the default ones.",
        "Exit codes: 0 done, 1 a monitor could not be reached, 2 wrong usage.",
        'Example: fleet silence vast 2h "they move to another rack" --stack prod',
      ),
    )
    .action(
      async (
        name: string | undefined,
        time: string | undefined,
        why: string | undefined,
        options: SilenceOptions,
      ) => {
        if (options.end === true && (name === undefined || time !== undefined))
          throw new UsageError("--end goes with one name and nothing else");
        if (name !== undefined && options.end !== true && (time === undefined || !why))
          throw new UsageError(
            "say for how long, and why",
            `${commandLine({}, "silence", name, "2h")} "…"`,
          );
        const { runSilence } = await import("./run");
        await runSilence(name, time, why, options);
      },
    );
}
