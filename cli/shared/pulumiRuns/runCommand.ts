/** Defines what `fleet preview` and `fleet up` share: they run Pulumi's command, and print the recap last. */

import { Command, Option } from "commander";
import { withShownInputs } from "../../../components/features/confirmation/shownInputs";
import { hasSwitch, parseArguments } from "../../../components/fleet/common/pulumiArguments";
import { notes } from "../options/helpText";
import { applyLimit, limitOption, type LimitOptions } from "../options/limitOption";

/** @param help the command's own paragraphs after its options */
export function runCommand(name: "preview" | "up", help: readonly string[]): Command {
  return (
    new Command(name)
      .argument("[args...]", `arguments of \`pulumi ${name}\`, such as --stack prod`)
      .addOption(limitOption())
      .addOption(
        new Option("-n, --dry-run", "only show the plan, as fleet preview does").hideHelp(
          name !== "up",
        ),
      )
      .option("--details", "list changed files and steps in the recap, and show its notes in full")
      // The values of these are free text, which must not be read as an option of ours.
      .addOption(passedOn("-m, --message <text>"))
      .addOption(passedOn("-C, --cwd <folder>"))
      .allowUnknownOption()
      .addHelpText(
        "after",
        notes(
          `Runs \`pulumi ${name} --suppress-outputs\` and ends with the recap. The outputs are in the stack: fleet outputs.`,
          ...help,
        ),
      )
      .action(async (args: string[], { details, limit, message, cwd, dryRun }: Options) => {
        applyLimit({ limit });
        const { launchProgram } = await import("./runProgram");
        const isDry = dryRun ?? hasSwitch(parseArguments(args), "n");
        const words = [
          ...(isDry ? forPreview(args) : args),
          ...(message === undefined ? [] : ["--message", message]),
          ...(cwd === undefined ? [] : ["--cwd", cwd]),
          ...(details ? ["--details"] : []),
        ];
        const verb = isDry ? "preview" : name;
        const launch = () => launchProgram(verb, words);
        process.exitCode = (await (verb === "up" ? withShownInputs(launch) : launch())).code;
      })
  );
}

interface Options extends LimitOptions {
  readonly dryRun?: true;
  readonly details?: true;
  readonly message?: string;
  readonly cwd?: string;
}

/** `pulumi preview` knows none of these switches. */
const ONLY_FOR_UP = ["yes", "skip-preview", "continue-on-error", "n"];

/** Leaves those switches out, also from a group such as `-ys prod`. */
function forPreview(args: readonly string[]): string[] {
  return parseArguments(args).flatMap(({ words, names, value }) => {
    const kept = names.filter((name) => !ONLY_FOR_UP.includes(name));
    if (kept.length === names.length) return words;
    return kept.map((name) =>
      name === names.at(-1) && value !== undefined ? `--${name}=${value}` : `--${name}`,
    );
  });
}

const passedOn = (flags: string): Option => new Option(flags).hideHelp();
