/** `fleet preview` and `fleet up` run Pulumi's commands, and print the recap last. */

import { Command, Option } from "commander";
import { withShownInputs } from "../components/features/confirmation/shownInputs";
import { hasSwitch, parseArguments } from "../components/fleet/common/pulumiArguments";
import { SAVE_ONCE_HOSTS } from "../components/fleet/report/stateSaves";
import { notes } from "./common/helpText";
import { applyLimit, limitOption, type LimitOptions } from "./common/limitOption";

const COMMANDS = {
  preview: "Show what `up` would change, and what has drifted.",
  up: "Make every host what the inventory says.",
} as const;

const CONFIRMED =
  "Changes nothing if the inventory, the settings or the last deployment have changed since its plan. With --skip-preview there is no plan to compare with.";

const STEPS =
  "Raises Pulumi's parallelism, unless --parallel or PULUMI_PARALLEL is given. With p2p:commandRunner: plugin it continues on errors.";

const MANY = `For ${SAVE_ONCE_HOSTS} hosts or more, the state is saved once, at the end, unless the program has resources of your own: see docs/reference/scale.md#size-of-the-state.`;

export function convergeCommand(name: keyof typeof COMMANDS): Command {
  return (
    new Command(name)
      .description(COMMANDS[name])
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
          `Exit codes: Pulumi's own; 0 done, 1 an error, or ${name === "up" ? "more hosts missing or failed than p2p:policy allows" : "up would end red"}.`,
          ...(name === "up" ? [CONFIRMED, STEPS, MANY] : []),
          `Example: fleet ${name} --stack prod${name === "up" ? " --yes" : " --diff"}`,
        ),
      )
      .action(async (args: string[], { details, limit, message, cwd, dryRun }: Options) => {
        applyLimit({ limit });
        const { launchProgram } = await import("./engine/runProgram");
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
