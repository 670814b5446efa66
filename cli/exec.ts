/** `fleet exec` runs one command on many hosts at once. */

import { Command } from "commander";
import { splitPatterns } from "../components/fleet/common/limit";
import { DEFAULT_POLICY } from "../components/fleet/settings/policy";
import { notes } from "./shared/options/helpText";
import { positive } from "./shared/options/positive";
import { type InventoryOptions } from "./shared/remote/target";
import { inventoryOption, stackOption } from "./shared/stack/settings";

interface ExecOptions extends InventoryOptions {
  readonly parallel: string;
  readonly timeout?: string;
  readonly json?: boolean;
}

export function execCommand(): Command {
  return new Command("exec")
    .description("Run a command on many hosts at once; every line of output begins with its host.")
    .argument("<pattern>", "host names and patterns with * and ?, separated by commas")
    .argument("<command...>", "after --: words for the hosts' login shells, joined by spaces")
    .addOption(inventoryOption())
    .addOption(stackOption())
    .option("--parallel <n>", "hosts at the same time", "64")
    .option("--timeout <seconds>", "end the command on a host after this time")
    .option("--json", "print JSON (docs/reference/json.md)")
    .addHelpText(
      "after",
      notes(
        "A pattern matches hosts that are deployed; any other host can be given by its name. Ctrl-C ends the command on every host.",
        "Control characters are removed from the output, except from a single host's stdout if it goes to a file or, outside CI, to a pipe.",
        `Exit codes: 0 done, or no more hosts missing or failed than the stack's p2p:policy allows (by default ${DEFAULT_POLICY.maxUnreachable} and ${DEFAULT_POLICY.maxFailed === 0 ? "none" : DEFAULT_POLICY.maxFailed}), 1 more than that, over 50 MB of output for --json, or the inventory cannot be used, 2 wrong usage, 130 interrupted.`,
        "Example: fleet exec 'vast-*,h1' -- df -h /",
      ),
    )
    .action(async (pattern: string, words: string[], options: ExecOptions) => {
      const parallel = positive("--parallel", options.parallel);
      const timeout =
        options.timeout === undefined ? undefined : positive("--timeout", options.timeout) * 1000;
      const { findTargets } = await import("./shared/remote/target");
      const targets = findTargets(splitPatterns(pattern), options);
      if (!targets) return;
      const { runEverywhere } = await import("./shared/remote/everywhere");
      const json = options.json === true;
      const run = { command: words.join(" "), parallel, timeout, json, mayBeData: true };
      process.exitCode = await runEverywhere(targets, run);
    });
}
