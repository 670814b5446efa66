import { type Command } from "commander";
import { withOwnSys } from "../../lab/fleet/enter";
import { notes } from "../shared/options/helpText";
import { foreground } from "../shared/terminal/foreground";
import { guarded, labSubcommand } from "./action";

export function execCommand(): Command {
  return labSubcommand("exec", "run a command in the lab's network, with this machine's files")
    .argument("<command...>", "after --")
    .passThroughOptions()
    .addHelpText("after", notes("Its exit code is the command's. It ends with the lab."))
    .action(
      guarded(async (command: string[], options: { id?: string }) => {
        const { Lab } = await import("../../lab/fleet/lab");
        process.exitCode = await foreground(Lab.attach(options.id).argv(withOwnSys(command)));
      }),
    );
}
