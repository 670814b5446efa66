/** Has the arguments, options and help that `fleet restart`, `fleet rollback` and `fleet drain` share. */

import { type Command, Option } from "commander";
import { splitPatterns } from "../../../components/fleet/common/limit";
import { limitOption } from "../options/limitOption";
import { inventoryOption, stackOption } from "../stack/settings";
import { UsageError } from "../terminal/usageError";
import { type OperateOptions } from "./options";

export const HOSTS = "host names and patterns with * and ?, separated by commas or spaces";
export const END_JOBS = "also where a training job runs, which is then lost";
export const WAVES =
  "One worker goes first, then the voters (see p2p:voterRestarts) with the leader last, beside the other workers. A failure holds the rest. A voter is held if the quorum needs it; P2P_ALLOW_QUORUM_LOSS=true overrides that. A host that trains is deferred, and selfplay is ended. A Mac whose sudo needs a password comes last, and a terminal asks for it. After Ctrl-C, hosts that have begun finish, and no other begins.";
export const EXIT_CODES =
  "Exit codes: 0 done, 1 not confirmed, or a host failed, was held or could not be reached, 2 wrong usage, 3 done except for hosts that train, 130 interrupted.";

export const waitOption = (): Option =>
  new Option(
    "--wait-for-jobs",
    "drain each deferred host, restart it after its job, and let it work again",
  ).conflicts(["endJobs", "service"]);

export function withCommonOptions(command: Command): Command {
  return command
    .option("-y, --yes", "do not ask; without it and a terminal, only the plan is shown")
    .option("-n, --dry-run", "only show the plan")
    .addOption(limitOption())
    .option("--json", "print JSON (docs/reference/json.md)")
    .addOption(inventoryOption())
    .addOption(stackOption())
    .option("--controller <host>", "the host on which this runs");
}

/** Keeps SSH connections open during the work, because these commands ask the same hosts many times. */
export async function withOpenLogins(work: () => Promise<void>): Promise<void> {
  const { withConnectionPool } = await import("../../../components/host/sshConnector");
  await withConnectionPool(work);
}

/** Returns the patterns of a command that has no default hosts. */
export function namedHosts(words: readonly string[], { limit }: OperateOptions): string[] {
  if (words.length > 0 === (limit !== undefined))
    throw new UsageError("name the hosts, either as arguments or with --limit");
  return patternsOf(limit === undefined ? words : [limit]);
}

/** Splits the arguments into patterns. An empty one, such as an unset shell variable, must not mean every host. */
export function patternsOf(words: readonly string[]): string[] {
  return words.flatMap((word) => {
    const patterns = splitPatterns(word);
    if (patterns.length === 0) throw new UsageError(`${JSON.stringify(word)} names no host`);
    return patterns;
  });
}
