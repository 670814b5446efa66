/** Chooses the command with which a recap ends. */

import { shellWord } from "../../../hosts/shellWord";
import { hostList } from "../../shared/hostList";
import { matchesLimit, splitPatterns } from "../limit";
import { withFlags, withOverrides } from "../overrides";
import { type NextStep, type Recap } from "./report";

/** A longer limit is not printed, but read from the stack's outputs, which have all hosts. */
const MAX_LIMIT_LENGTH = 300;

/** Commands for working with the stack. */
export interface RetryWith {
  readonly up: string;
  /** Prints the stack's outputs; null where there is no such command. */
  readonly outputs: string | null;
  /** Records the hosts' SSH keys. @default the command for the selected stack */
  readonly trust?: string;
  /** `up` is Pulumi's own command, which has no `--limit`. */
  readonly isPulumi?: true;
}

type Pending = Pick<Recap, "retry"> & Partial<Pick<Recap, "groups" | "overrideLimit">>;

/** Returns the patterns of the hosts for which the run's overrides were meant. An empty list stands for all. */
const limitOf = ({ overrideLimit }: Pending): readonly string[] =>
  overrideLimit ?? splitPatterns(process.env["P2P_LIMIT"] ?? "");

const PLAIN: RetryWith = { up: "pulumi up", outputs: "npx fleet outputs", isPulumi: true };

/** Returns the recap's last words and a command for copying, or null if nothing is left to do. */
export function adviceOf(
  recap: Pending & Pick<Recap, "badCommit" | "next">,
  commands: RetryWith = PLAIN,
): NextStep | null {
  if (recap.badCommit) {
    const { commit, hosts } = recap.badCommit;
    const text = `Commit ${commit.slice(0, 7)} failed on ${hostList(hosts, 3)}. Fix or revert it, set p2p:source to that commit, and run:`;
    const overrides = limitOf(recap).length === 0 ? process.env : {};
    return { text, command: withFlags(withOverrides(commands.up, overrides)) };
  }
  if (recap.next) return recap.next;
  const command = retryCommand(recap, commands);
  return command === null ? null : { text: "To try again:", command };
}

/** Returns the command that retries the pending and failed hosts, or null if there are none. */
export function retryCommand(
  recap: Pending,
  { up, outputs, isPulumi }: RetryWith = PLAIN,
): string | null {
  const { retry, groups = [] } = recap;
  if (retry === null) return null;
  // Unreachable and blocked hosts are retried even if they were outside the limit, where no override was meant to apply.
  const [retried, limit] = [splitPatterns(retry), limitOf(recap)];
  const goesFurther = groups
    .flatMap(({ hosts }) => hosts)
    .some((host) => matchesLimit(host, retried) && !matchesLimit(host, limit));
  const overrides = goesFurther ? {} : process.env;
  const limited = (hosts: string): string =>
    withFlags(
      withOverrides(isPulumi ? `P2P_LIMIT=${hosts} ${up}` : `${up} --limit ${hosts}`, overrides),
    );
  return retry.length <= MAX_LIMIT_LENGTH || outputs === null
    ? limited(shellWord(retry))
    : // `&&`, because `up` with an empty limit, after a failed first command, would mean every host.
      `limit=$(${outputs} --format retry) && ${limited('"$limit"')}`;
}
