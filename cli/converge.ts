/** `fleet preview` and `fleet up`: run Pulumi's commands, and print the recap last. */

import { Command } from "commander";
import { notes } from "./helpText";

const COMMANDS = {
  preview: "Show what `up` would change, and what has drifted.",
  up: "Make every host what the inventory says.",
} as const;

/** The CLI and Go plugins collect garbage earlier, which costs them next to no time. */
const SMALLER_HEAP = { GOGC: "25" };

const STEPS =
  "Raises Pulumi's parallelism, unless --parallel or PULUMI_PARALLEL is given. With p2p:commandRunner: plugin it continues on errors.";

const MANY =
  "For 100 hosts or more, the state is saved once, at the end, unless the program has resources of your own: see docs/reference/scale.md#size-of-the-state.";

export function convergeCommand(name: keyof typeof COMMANDS): Command {
  return new Command(name)
    .description(COMMANDS[name])
    .argument("[args...]", `arguments of \`pulumi ${name}\`, such as --stack prod`)
    .option("--details", "list changed files and steps in the recap, and show its notes in full")
    .allowUnknownOption()
    .addHelpText(
      "after",
      notes(
        `Runs \`pulumi ${name} --suppress-outputs\` and ends with the recap. The outputs are in the stack: fleet outputs.`,
        `Exit codes: Pulumi's own; 0 done, 1 an error, or ${name === "up" ? "more hosts missing or failed than p2p:policy allows" : "up would end red"}.`,
        ...(name === "up" ? [STEPS, MANY] : []),
        `Example: fleet ${name} --stack prod${name === "up" ? " --yes" : " --diff"}`,
      ),
    )
    .action(async (args: string[], { details }: { details?: true }) => {
      const { recapLast } = await import("./recapLast");
      const { foreground } = await import("./foreground");
      const { choosePulumi, runPulumi } = await import("./stack/pulumi");
      const { stackForPulumi } = await import("./stack/choice");
      const { SAVE_ONCE } = await import("../components/fleet/report/stateSaves");
      const { savesOnce } = await import("./savesOnce");
      const { interruptedText } = await import("../components/fleet/report/stepNotes");
      const { upEnvironment } = await import("./upEnvironment");
      const { showsProgress, withProgress } = await import("./upProgress");
      const { withCurrentUrns } = await import("./targets/arguments");
      const pulumi = choosePulumi();
      const given = wordsOf(STACK, args);
      const retry = {
        up: ["npx fleet up", ...given].join(" "),
        outputs: ["npx fleet outputs", ...given].join(" "),
      };
      const isNamed = given.length > 0 || args.some((arg) => SHORT_STACK.test(arg));
      const chosen = isNamed ? undefined : stackForPulumi(valueIn(FOLDER, wordsOf(FOLDER, args)));
      const added = chosen?.option === undefined ? [] : ["--stack", chosen.option];
      const stack = [...given, ...added];
      const saving =
        name === "up" &&
        wordsOf(FOLDER, args).length === 0 &&
        savesOnce(chosen?.name ?? valueIn(STACK, given))
          ? { [SAVE_ONCE]: "true" }
          : {};
      const settings =
        name === "up"
          ? upEnvironment(
              chosen?.name ?? valueIn(STACK, given) ?? shortStackIn(args),
              valueIn(FOLDER, wordsOf(FOLDER, args)),
            )
          : {};
      const words = await withCurrentUrns([...added, ...args], (...asked) =>
        runPulumi(asked, undefined, "no state"),
      );
      const run = (more: Record<string, string>) =>
        recapLast([name, ...words, ...(details ? ["--details"] : [])], retry, (all, environment) =>
          foreground([pulumi.command, ...all], {
            env: {
              ...SMALLER_HEAP,
              ...saving,
              ...settings,
              ...pulumi.env,
              ...environment,
              ...more,
            },
          }),
        );
      let lastWords = "";
      const { code, recap } = await (name === "up"
        ? withProgress(run, showsProgress(args) ? process.stdout : null, (running) => {
            lastWords = `${interruptedText(running, retry.up)}\n`;
          })
        : run({}));
      if (name === "up" && recap !== "") {
        const { clearPendingCreates } = await import("./pendingCreates");
        await clearPendingCreates((...words) =>
          runPulumi(
            [...words, ...stack, ...wordsOf(FOLDER, args)],
            undefined,
            `pulumi ${words[0]}`,
          ),
        );
      }
      // With --json, standard output contains nothing else.
      const isJson = args.some((arg) => /^(-j|--json)$/.test(arg));
      process[isJson ? "stderr" : "stdout"].write(recap);
      if (code !== 0) process.stderr.write(lastWords);
      process.exitCode = code;
    });
}

const STACK = /^(-s|--stack)(=|$)/;
/** `-sprod`, or `-ys prod`. */
const SHORT_STACK = /^-[a-zA-Z]*s/;
const FOLDER = /^(-C|--cwd)(=|$)/;

/** The value in `--stack=prod` or `--stack prod`. */
const valueIn = (option: RegExp, words: readonly string[]): string | undefined =>
  words.at(-1)?.replace(option, "");

function shortStackIn(args: readonly string[]): string | undefined {
  const index = args.findIndex((arg) => SHORT_STACK.test(arg));
  return index < 0 ? undefined : args[index]?.replace(/^-[a-zA-Z]*?s=?/, "") || args[index + 1];
}

/** Arguments of an option that takes a value; empty if it is not given. */
function wordsOf(option: RegExp, args: readonly string[]): string[] {
  const index = args.findIndex((arg) => option.test(arg));
  const [word = "", value = ""] = args.slice(Math.max(index, 0));
  if (index < 0) return [];
  return word.includes("=") ? [word] : [word, value];
}
