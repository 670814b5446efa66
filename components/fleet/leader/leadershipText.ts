/** Puts the judgement of leadership into words. */

import { hostList } from "../../shared/hostList";
import { type Leadership } from "../voters/leadership";

const SHOWN_HOSTS = 6;

/** Returns the text that follows the word "leader" in the recap, in status and on its page. */
export function describeLeadership(leadership: Leadership): string {
  const { state, planned, leaders, indirect } = leadership;
  const names = hostList(leaders, SHOWN_HOSTS);
  switch (state) {
    case "one": {
      const how =
        indirect.length > 0
          ? " (it cannot be checked; its peers heard from it in the last minute)"
          : "";
      return `${names}${how}${leaders[0] === planned ? "" : `; ${wanted(planned)}`}`;
    }
    case "several":
      return `several: ${describeLeaderTrouble(leadership)}`;
    case "waiting":
      return planned === null
        ? `waiting: the daemons have just started, but ${wanted(planned)}`
        : `waiting for ${planned}: daemons need up to two minutes after their start`;
    case "none":
      return `none: ${whyNone(leadership)}`;
    case "unknown":
      return "unknown: no daemon that could be asked confirms one";
  }
}

/** Says what is wrong with the leadership, in words that need no label before them. */
export function describeLeaderTrouble(leadership: Leadership): string {
  const { state, planned, leaders } = leadership;
  if (state === "none") return `nobody leads: ${whyNone(leadership)}`;
  if (state === "waiting") return `nobody leads yet; ${describeLeadership(leadership)}`;
  return state === "several"
    ? `${hostList(leaders, SHOWN_HOSTS)} lead at the same time; ${wanted(planned)}`
    : `the leader is ${describeLeadership(leadership)}`;
}

function wanted(planned: string | null): string {
  return planned === null
    ? "no deployed host has role: coordinator"
    : `the inventory chooses ${planned}`;
}

function whyNone({ planned, silent }: Leadership): string {
  if (planned === null) return `${wanted(planned)}; fleet leader NAME chooses one`;
  return silent.includes(planned)
    ? `${planned} should lead, but no daemon answers there`
    : `${planned} should lead, but does not`;
}

/**
 * Warns of a former leader that may still have its flag.
 * @param isCertain false where it is not known whether a run has reached the host since the move
 */
export function formerLeaderWarning(host: string, isCertain: boolean): string {
  const effect = "will lead again when it returns, until the next up";
  const cause = "it has no path forwarder that would make it step down (p2p:paths)";
  return isCertain
    ? `${host}, the old leader, still has its flag and ${effect}: ${cause}`
    : `${host}, the old leader, cannot be checked. Unless an up has reached it since the move, it ${effect}: ${cause}`;
}
