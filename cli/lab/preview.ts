import { type Command } from "commander";
import { applyLimit, limitOption, type LimitOptions } from "../shared/options/limitOption";
import { guarded, labSubcommand } from "./action";
import { converge } from "./converge";

export function previewCommand(): Command {
  return labSubcommand("preview", "show what the Pulumi program would change on the lab")
    .argument("[args...]", "further arguments of `pulumi preview`, after --")
    .addOption(limitOption())
    .action(
      guarded(async (args: string[], options: { id?: string } & LimitOptions) => {
        applyLimit(options);
        const { Lab } = await import("../../lab/fleet/lab");
        const ended = await converge(Lab.attach(options.id), ["preview", ...args], "inherit");
        process.exitCode = ended.code;
        process[args.includes("--json") ? "stderr" : "stdout"].write(ended.recap);
      }),
    );
}
