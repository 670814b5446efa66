/** `fleet rollback` returns hosts to their earlier release, without a Pulumi run where they still have it. */

import { Command, Option } from "commander";
import { forOption } from "../shared/options/forOption";
import { notes } from "../shared/options/helpText";
import { applyLimit } from "../shared/options/limitOption";
import {
  HOSTS,
  END_JOBS,
  WAVES,
  EXIT_CODES,
  waitOption,
  withCommonOptions,
  withOpenLogins,
  patternsOf,
} from "../shared/restarts/hostOptions";
import { type RollbackOptions } from "../shared/restarts/options";
import { UsageError } from "../shared/terminal/usageError";
import { type StartDeploy } from "./ending";

export function rollbackCommand(runDeploy: StartDeploy): Command {
  return withCommonOptions(new Command("rollback"))
    .description(
      "Take the last deploy back, or return hosts to their previous release: code, packages and settings.",
    )
    .argument("[hosts...]", `${HOSTS} (default: the hosts of the last deploy)`)
    .option("--end-jobs", END_JOBS)
    .addOption(waitOption())
    .addOption(forOption())
    .option("--write", "put the old commit back into the stack's file without asking")
    .addOption(
      new Option("--deploy", "also deploy the old commit to hosts that lack it; implies --write")
        .implies({ write: true })
        .conflicts(["json", "file"]),
    )
    .addHelpText(
      "after",
      notes(
        "Hosts that still have the earlier release return at once; the others need a run, which a terminal offers. With p2p:busyWorkers: drain, a worker that trains goes back after its job. A deploy that only workers have is taken back only there. Repeating the command finishes the same rollback. To go back to a given commit, use fleet deploy COMMIT.",
        "Runs hold what was rolled back until the stack's settings agree, except on a worker that you have named. On a terminal, the command offers to put the old commit back into the stack's file; --yes alone edits nothing.",
        WAVES,
        EXIT_CODES,
        "Example: fleet rollback --stack prod",
      ),
    )
    .action(async (hosts: string[], options: RollbackOptions) => {
      if (hosts.length > 0 && options.limit !== undefined)
        throw new UsageError("--limit narrows the default hosts: omit it, or the hosts' names");
      if (hosts.length > 0 && options.deploy)
        throw new UsageError("--deploy finishes the rollback of a deploy: omit the hosts' names");
      applyLimit(options);
      const { rollback } = await import("./run");
      await withOpenLogins(() => rollback(patternsOf(hosts), options, runDeploy));
    });
}
