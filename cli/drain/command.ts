/** `fleet drain` keeps new work away from hosts, without a Pulumi run. */

import { Command } from "commander";
import { notes } from "../shared/options/helpText";
import {
  HOSTS,
  withCommonOptions,
  withOpenLogins,
  namedHosts,
} from "../shared/restarts/hostOptions";
import { type OperateOptions } from "../shared/restarts/options";
import { UsageError } from "../shared/terminal/usageError";

interface DrainFlags extends OperateOptions {
  readonly collect?: boolean;
  readonly end?: boolean;
  readonly timeout?: string;
}

export function drainCommand(): Command {
  return withCommonOptions(new Command("drain"))
    .description(
      "Keep new work away from hosts, wait for their jobs, and list data only they have.",
    )
    .argument("[hosts...]", HOSTS)
    .option(
      "--timeout <seconds>",
      "stop waiting after this time; 0 does not wait (default: no limit)",
    )
    .option("--collect", "then copy the games and models that only they have to the leader")
    .option("--end", "let the hosts take work again")
    .addHelpText(
      "after",
      notes(
        "The host's path forwarder refuses new work; without p2p:paths, the command only waits. Selfplay that the daemon starts by itself goes on. A drain lasts until --end, also over a reboot or an `up`. Ctrl-C ends the waiting, not the drain.",
        "Exit codes: 0 the jobs have ended (data may still exist only there), 1 not confirmed, or a host failed or could not be reached, or --collect could not copy a file, 2 wrong usage, 3 jobs still run after --timeout, 130 interrupted.",
        "Example: fleet drain vast-3 --timeout 7200",
      ),
    )
    .action(async (hosts: string[], flags: DrainFlags) => {
      const { collect = false, end = false, timeout } = flags;
      if (end && collect) throw new UsageError("--end copies nothing: omit --collect");
      if (end && timeout !== undefined) throw new UsageError("--end does not wait: omit --timeout");
      if (timeout !== undefined && !/^\d{1,9}$/.test(timeout))
        throw new UsageError(`--timeout: expected a number of seconds, got ${timeout}`);
      const { drain, endDrain } = await import("./run");
      if (end) await withOpenLogins(() => endDrain(namedHosts(hosts, flags), flags));
      else
        await withOpenLogins(() =>
          drain(namedHosts(hosts, flags), flags, Number(timeout ?? Infinity), collect),
        );
    });
}
