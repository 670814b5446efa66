/** `fleet why` explains one host on one screen, and names the next command. It changes nothing. */

import { Command } from "commander";
import { type WhyOptions } from "./shared/oneHost/explainHost";
import { notes } from "./shared/options/helpText";
import { inventoryOption, stackOption, probeSecondsOption } from "./shared/stack/settings";

export function whyCommand(): Command {
  return new Command("why")
    .description("Explain one host: its state, why it gets no work, and what to run next.")
    .argument("<host>", "any host of the inventory, also one that is skipped or refused")
    .option("--json", "print JSON (docs/reference/json.md)")
    .addOption(inventoryOption())
    .addOption(stackOption())
    .option("--controller <host>", "the host on which this runs")
    .addOption(probeSecondsOption())
    .addHelpText(
      "after",
      notes(
        "Probes the host, the voters, the leader and the host's relays, and judges like fleet status. For a host without a login, it shows what those nodes know. Nothing is changed.",
        "Exit codes: 0 the host is HEALTHY and nothing keeps it from its work, 1 something does, it is not deployed, or the inventory cannot be used, 2 wrong usage.",
        "Problems of jobs, services, copies and results are shown, and do not change the exit code; fleet status --strict fails for them.",
        "Example: fleet why vast-3",
      ),
    )
    .action(async (host: string, options: WhyOptions) => {
      const { runWhy } = await import("./shared/oneHost/explainHost");
      await runWhy(host, options);
    });
}
