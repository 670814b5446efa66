/** Decides which hosts a run leaves out, and what the recap says about the work that waits for them. Pure. */

import { hostList } from "../../shared/hostList";
import { matchesLimit } from "./limit";

/** Returns whether the engine leaves out a host's command, or undefined if that is not known. */
export type CommandTest = (host: string, phase: string) => boolean | undefined;

export interface RunReach {
  /** `p2p:limit`, narrowed to the hosts of which the engine runs any command. */
  readonly limit: readonly string[];
  /** The hosts that may miss a command. */
  readonly leftOut: readonly string[];
}

const PHASES = ["prepare", "secrets", "join", "activate"];
/** No host has this name, and an empty limit would stand for all hosts. */
export const NO_HOST = "/";

/** Turns `--target` and `--exclude` into a limit, so that every decision which respects `p2p:limit` respects them too. */
export function reachOf(
  hosts: readonly string[],
  limit: readonly string[],
  isLeftOut: CommandTest,
): RunReach {
  const within = hosts.filter((host) => matchesLimit(host, limit));
  const reached = within.filter((host) => PHASES.some((phase) => isLeftOut(host, phase) !== true));
  const whole = new Set(
    reached.filter((host) => PHASES.every((phase) => isLeftOut(host, phase) === false)),
  );
  return {
    limit: reached.length === within.length ? limit : [NO_HOST, ...reached],
    leftOut: hosts.filter((host) => !whole.has(host)),
  };
}

/**
 * Returns the recap's sentence about a postponed change.
 * @param change completes "waits for a complete run:"
 */
export function waitingText(change: string, leftOut: readonly string[]): string {
  const why = leftOut.length === 0 ? "" : `, because this one leaves out ${hostList(leftOut, 5)}`;
  return `waits for a complete run${why}: ${change}`;
}
