/** `fleet diff` shows what a change declares, from two commits alone. */

import { Command } from "commander";
import { notes } from "../shared/options/helpText";
import { type DiffOptions } from "./run";

export function diffCommand(): Command {
  return new Command("diff")
    .description("Show what the working tree changes in the fleet, compared with a commit.")
    .argument("[ref]", "the commit, branch or tag to compare with", "HEAD")
    .option("-s, --stack <name>", "the stack (default: the selected one, or the only one)")
    .option("--details", "show every host, value and changed line")
    .option("--json", "print JSON (docs/reference/json.md)")
    .addHelpText(
      "after",
      notes(
        "It needs no network, state, passphrase or Pulumi CLI, and runs none of the commit's code. So it knows nothing of drift or holds: fleet preview does.",
        "Exit codes: 0 compared, 1 the settings or the inventory cannot be planned, 2 wrong usage.",
        "Example: fleet diff origin/main",
      ),
    )
    .action(async (ref: string, options: DiffOptions) => {
      const { runDiff } = await import("./run");
      process.exitCode = await runDiff(ref, options);
    });
}
