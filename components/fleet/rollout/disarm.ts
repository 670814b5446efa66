/**
 * Before a change that may lock us out, a host starts a timer that undoes it. This logs in anew, and stops that timer.
 * Example: new firewall rules on w1 block SSH. The login fails, so the timer restores the old rules, and w1 has failed.
 * Rules: payload/agent/README.md#the-dead-man-timer
 */

import { type Connection } from "../../../hosts/plan/types";
import { type Connector } from "../../host/connector";
import { type PrepareSpec } from "../../host/spec";
import { type CommandResult } from "../run/commandResult";

/** Time limit for new connections in milliseconds, shorter than the host's timer (payload/agent/services/undo.py). */
const TIMEOUT_MS = 75_000;

export interface Guarded {
  readonly name: string;
  readonly connection: Connection;
}

/** Returns whether `prepare` may start the timer, which matters if its result is lost. */
export function mayCutOff(spec: PrepareSpec): boolean {
  return (
    spec.state === "present" &&
    (spec.firewall !== null || spec.services.some((service) => service.cutsOff))
  );
}

/**
 * Stops the host's timer over a new connection, which proves that the host is still reachable.
 * @param guarded false if no timer can be running, so that a lost command needs no new connection
 * @returns the unchanged result after a successful connection, else a failure that says what the host undoes
 */
export async function confirmReachable(
  connector: Pick<Connector, "disarm">,
  host: Guarded,
  result: CommandResult,
  guarded: boolean,
): Promise<CommandResult> {
  if (result.kind === "not run" || result.kind === "left out") return result;
  if (result.kind === "lost" && !guarded) return result;
  const names = result.kind === "verdict" ? (result.verdict.armed ?? []) : ["*"];
  if (names.length === 0) return result;
  const stdin = JSON.stringify({ node: host.name, names });
  const failure = await connector.disarm(host.connection, stdin, TIMEOUT_MS);
  if (failure === undefined) return result;
  const what = names[0] === "*" ? "what it may have changed" : names.join(" and ");
  const second = `the host reverts ${what}: ${failure}`;
  if (result.kind === "lost") return { kind: "lost", why: `${result.why}; ${second}` };
  const { error: first } = result.verdict;
  const error = first === undefined ? second : `${first}; ${second}`;
  return { kind: "verdict", verdict: { ...result.verdict, ok: false, outcome: "failed", error } };
}
