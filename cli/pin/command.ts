/** `fleet pin` writes the versions and checksums of the programs that hosts download. */

import { Command, Option } from "commander";
import { PROGRAM_NAMES } from "../../components/host/pinnedPrograms";
import { notes } from "../shared/options/helpText";
import { type PinOptions } from "./run";

export function pinCommand(): Command {
  return new Command("pin")
    .description("Write the versions and checksums of the programs that hosts download.")
    .argument(
      "[programs...]",
      `${PROGRAM_NAMES.join(", ")}, each with an optional @VERSION (default: those that the stack uses)`,
    )
    .option("-s, --stack <name>", "the stack (default: the selected one, or the only one)")
    .addOption(
      new Option("--check", "list newer versions; change nothing").conflicts(["dryRun", "force"]),
    )
    .option("-n, --dry-run", "only show the diff")
    .option("--mirror <url>", "ask this mirror (default: p2p:mirror, or the vendors)")
    .option("--force", "accept a new checksum for the pinned version")
    .option("--json", "print JSON (docs/reference/json.md)")
    .addHelpText(
      "after",
      notes(
        "Takes the newest release that is not a pre-release, for x86_64 and aarch64. Comments in Pulumi.<stack>.yaml stay. If one program fails, nothing is written.",
        "GITHUB_TOKEN or GH_TOKEN raises GitHub's rate limit. See docs/reference/pin.md.",
        "Exit codes: 0 done, 1 a lookup failed, or --check found a newer version or a missing pin, 2 wrong usage.",
        "Example: fleet pin tailscale prometheus@3.5.3",
      ),
    )
    .action(async (programs: string[], options: PinOptions) => {
      const { runPin } = await import("./run");
      await runPin(programs, options);
    });
}
