/** `fleet status` probes every deployed host and shows its state. It changes nothing. */

import { Command } from "commander";
import { INVENTORY_ARGUMENT } from "../shared/inventory/inventoryFile";
import { notes } from "../shared/options/helpText";
import { limitOption } from "../shared/options/limitOption";
import { positive } from "../shared/options/positive";
import { stackOption, probeSecondsOption } from "../shared/stack/settings";
import { UsageError } from "../shared/terminal/usageError";
import { type StatusOptions } from "./run";

interface Options extends StatusOptions {
  readonly history?: string | true;
  readonly days: string;
}

export function statusCommand(): Command {
  return new Command("status")
    .description("Probe every deployed host now, and show problems, states and commits.")
    .argument("[host-or-file]", `one host, as in fleet why; or the ${INVENTORY_ARGUMENT}`)
    .addOption(limitOption())
    .option("--full", "show every section, as in a pipe, instead of one screen")
    .option("--json", "print JSON (docs/reference/json.md); with --watch one line for each probe")
    .option("--html <file>", "also write an HTML page, to publish or attach")
    .option("--strict", "also exit with 1 for problems of jobs, services, copies and results")
    .option("--watch", "repeat until Ctrl-C")
    .option("--every <seconds>", "between two probes of --watch", "30")
    .option("--controller <host>", "the host on which this runs")
    .addOption(stackOption())
    .option("--parallel <n>", "scripts at the same time", "64")
    .addOption(probeSecondsOption())
    .option(
      "--history [host]",
      "the fleet's last deploys; or that host's releases, and its past states from the monitors",
    )
    .option("--days <n>", "of --history", "1")
    .addHelpText(
      "after",
      notes(
        "For a healthy node, the time is the start of its daemon. For others, it is the first of the successive probes that found this state; results are stored in ~/.cache/p2p-fleet.",
        "With --limit, all hosts are still probed, because the quorum and the leader depend on them. The figures and the exit code are those of the chosen hosts.",
        "Exit codes: 0 every node is HEALTHY, 1 some are not, the entry of an enabled host has an error, there is no leader or more than one, a tunnel's name is open to everybody, or --strict finds problems (docs/reference/status.md#problems), 2 wrong usage, 3 the voters have no quorum. With a host, they are those of fleet why.",
        "Example: fleet status --watch --html /srv/www/fleet.html",
      ),
    )
    .action(async (given: string | undefined, options: Options) => {
      const { json = false, history } = options;
      if (history !== undefined) {
        if (options.limit)
          throw new UsageError("--history shows one host or the fleet: leave out --limit");
        if (options.strict)
          throw new UsageError("--strict judges the present: leave out --history");
        if (options.html !== undefined)
          throw new UsageError("--html shows the present: leave out --history");
        const days = positive("--days", options.days);
        const { stack } = options;
        const file = given === undefined ? {} : { file: given };
        if (history === true) {
          const { showDeploys } = await import("./deploys");
          return showDeploys({ ...file, stack, json, controller: options.controller });
        }
        const { showHistory } = await import("./history");
        return showHistory(history, { ...file, ...(stack ? { stack } : {}), days, json });
      }
      const { runStatus } = await import("./run");
      await runStatus(given, options);
    });
}
