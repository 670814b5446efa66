/** Defines `fleet completion`, and the hidden command that its scripts call. */

import { Argument, Command } from "commander";
import { glossary, notes } from "../shared/options/helpText";

const SETUP = {
  bash: "source <(fleet completion bash)",
  zsh: "source <(fleet completion zsh)",
  fish: "fleet completion fish | source",
};

export function completionCommand(): Command {
  return new Command("completion")
    .description("Print a script that completes commands, options and host names.")
    .addArgument(new Argument("<shell>").choices(Object.keys(SETUP)))
    .addHelpText("after", glossary("Add this line to your shell's start-up file:", SETUP))
    .addHelpText(
      "after",
      notes(
        "It completes `fleet`, not `npx fleet`, so put the project's node_modules/.bin on your PATH first. bash needs the package bash-completion, and zsh needs compinit.",
        "Exit codes: 0 printed, 2 wrong usage.",
      ),
    )
    .action(async (shell: string) => (await import("./run")).printScript(shell));
}

export function completeCommand(): Command {
  return new Command("complete")
    .description("Print what can follow the words of a command line.")
    .argument("[words...]", "after --; the last one is being typed")
    .action(async (words: string[], _: unknown, self: Command) =>
      (await import("./run")).printCandidates(self.parent ?? self, words),
    );
}
