/** `fleet logs` prints the logs of hosts' daemons. */

import { Command } from "commander";
import { splitPatterns } from "../components/fleet/common/limit";
import { isServiceName, NAME_RULE } from "../components/host/serviceNames";
import { notes } from "./shared/options/helpText";
import { positive } from "./shared/options/positive";
import { type InventoryOptions } from "./shared/remote/target";
import { inventoryOption, stackOption } from "./shared/stack/settings";
import { UsageError } from "./shared/terminal/usageError";

interface LogsOptions extends InventoryOptions {
  readonly lines: string;
  readonly follow?: boolean;
  readonly service?: string;
}

export function logsCommand(): Command {
  return new Command("logs")
    .description("Print the newest log lines of hosts' daemons and the services beside them.")
    .argument(
      "[hosts]",
      "a host's name, or names and patterns with * and ?, separated by commas",
      "*",
    )
    .option("-n, --lines <count>", "per source", "50")
    .option("-f, --follow", "keep printing new lines until Ctrl-C")
    .option("--service <name>", "only this service of p2p:services")
    .addOption(inventoryOption())
    .addOption(stackOption())
    .addHelpText(
      "after",
      notes(
        "With several hosts, every line begins with its host's name. Control characters are removed, and passwords in addresses masked.",
        "Exit codes: 0 printed, 1 no logs there, 2 wrong usage, 255 no login; with several hosts, they are those of fleet exec.",
        "Example: fleet logs 'vast-*,h1' -f",
      ),
    )
    .action(
      async (pattern: string, { lines, follow = false, service, ...options }: LogsOptions) => {
        if (service !== undefined && !isServiceName(service))
          throw new UsageError(`--service: expected ${NAME_RULE}, got ${JSON.stringify(service)}`);
        const count = positive("--lines", lines);
        const { findTarget, findTargets } = await import("./shared/remote/target");
        const { logsText } = await import("../components/host/operatorText");
        const command = logsText(count, follow, service);
        if (/[*?,]/.test(pattern)) {
          const targets = findTargets(splitPatterns(pattern), options);
          if (!targets) return;
          const { runEverywhere } = await import("./shared/remote/everywhere");
          // Following needs a connection to every host at once.
          const parallel = follow ? targets.hosts.length : 64;
          const run = { command, parallel, timeout: undefined, json: false, follow };
          process.exitCode = await runEverywhere(targets, run);
          return;
        }
        const target = findTarget(pattern, options);
        if (!target) return;
        const { runSsh } = await import("./shared/remote/sshClient");
        const { RemoteOutput } = await import("./shared/remote/hostOutput");
        const output = new RemoteOutput("", (stream, text) => process[stream].write(text), true);
        process.exitCode = await runSsh(target, command, output);
        output.end();
      },
    );
}
