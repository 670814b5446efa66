/** `fleet restart` restarts daemons, without a Pulumi run. */

import { Command } from "commander";
import { notes } from "../shared/options/helpText";
import {
  HOSTS,
  END_JOBS,
  WAVES,
  EXIT_CODES,
  waitOption,
  withCommonOptions,
  withOpenLogins,
  namedHosts,
} from "../shared/restarts/hostOptions";
import { type RestartOptions } from "../shared/restarts/options";

export function restartCommand(): Command {
  return withCommonOptions(new Command("restart"))
    .description("Restart the daemon on hosts, in waves that keep the quorum.")
    .argument("[hosts...]", HOSTS)
    .option("--end-jobs", END_JOBS)
    .addOption(waitOption())
    .option("--service <name>", "restart this service of p2p:services instead; no daemon restarts")
    .addHelpText("after", notes(WAVES, EXIT_CODES, "Example: fleet restart 'vast-*' --stack prod"))
    .action(async (hosts: string[], options: RestartOptions) => {
      const { restart } = await import("./run");
      await withOpenLogins(() => restart(namedHosts(hosts, options), options));
    });
}
