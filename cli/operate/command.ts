/** `fleet restart`, `fleet rollback` and `fleet drain` make changes on hosts that need no Pulumi run. */

import { Command, Option } from "commander";
import { splitPatterns } from "../../components/fleet/common/limit";
import { forOption } from "../common/forOption";
import { notes } from "../common/helpText";
import { applyLimit, limitOption } from "../common/limitOption";
import { UsageError } from "../common/usageError";
import { type OperateOptions, type RestartOptions, type RollbackOptions } from "../control/options";
import { inventoryOption, stackOption } from "../stack/settings";

const HOSTS = "host names and patterns with * and ?, separated by commas or spaces";
const END_JOBS = "also where a training job runs, which is then lost";
const WAVES =
  "One worker goes first, then the voters (see p2p:voterRestarts) with the leader last, beside the other workers. A failure holds the rest. A voter is held if the quorum needs it; P2P_ALLOW_QUORUM_LOSS=true overrides that. A host that trains is deferred, and selfplay is ended. A Mac whose sudo needs a password comes last, and a terminal asks for it. After Ctrl-C, hosts that have begun finish, and no other begins.";
const EXIT_CODES =
  "Exit codes: 0 done, 1 not confirmed, or a host failed, was held or could not be reached, 2 wrong usage, 3 done except for hosts that train, 130 interrupted.";

const waitOption = (): Option =>
  new Option(
    "--wait-for-jobs",
    "drain each deferred host, restart it after its job, and let it work again",
  ).conflicts(["endJobs", "service"]);

function withCommonOptions(command: Command): Command {
  return command
    .option("-y, --yes", "do not ask; without it and a terminal, only the plan is shown")
    .option("-n, --dry-run", "only show the plan")
    .addOption(limitOption())
    .option("--json", "print JSON (docs/reference/json.md)")
    .addOption(inventoryOption())
    .addOption(stackOption())
    .option("--controller <host>", "the host on which this runs");
}

export function restartCommand(): Command {
  return withCommonOptions(new Command("restart"))
    .description("Restart the daemon on hosts, in waves that keep the quorum.")
    .argument("[hosts...]", HOSTS)
    .option("--end-jobs", END_JOBS)
    .addOption(waitOption())
    .option("--service <name>", "restart this service of p2p:services instead; no daemon restarts")
    .addHelpText("after", notes(WAVES, EXIT_CODES, "Example: fleet restart 'vast-*' --stack prod"))
    .action(async (hosts: string[], options: RestartOptions) => {
      const { restart } = await import("./restart");
      await withOpenLogins(() => restart(namedHosts(hosts, options), options));
    });
}

export function rollbackCommand(): Command {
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
      const { rollback } = await import("./rollback");
      await withOpenLogins(() => rollback(patternsOf(hosts), options));
    });
}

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
      const { drain, endDrain } = await import("./drain");
      if (end) await withOpenLogins(() => endDrain(namedHosts(hosts, flags), flags));
      else
        await withOpenLogins(() =>
          drain(namedHosts(hosts, flags), flags, Number(timeout ?? Infinity), collect),
        );
    });
}

/** Keeps SSH connections open during the work, because these commands ask the same hosts many times. */
async function withOpenLogins(work: () => Promise<void>): Promise<void> {
  const { withConnectionPool } = await import("../../components/host/sshConnector");
  await withConnectionPool(work);
}

/** Returns the patterns of a command that has no default hosts. */
function namedHosts(words: readonly string[], { limit }: OperateOptions): string[] {
  if (words.length > 0 === (limit !== undefined))
    throw new UsageError("name the hosts, either as arguments or with --limit");
  return patternsOf(limit === undefined ? words : [limit]);
}

/** Splits the arguments into patterns. An empty one, such as an unset shell variable, must not mean every host. */
function patternsOf(words: readonly string[]): string[] {
  return words.flatMap((word) => {
    const patterns = splitPatterns(word);
    if (patterns.length === 0) throw new UsageError(`${JSON.stringify(word)} names no host`);
    return patterns;
  });
}
