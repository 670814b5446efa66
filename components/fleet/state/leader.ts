/** Defines and updates what a stack remembers about leadership from one run to the next. Pure. */

import * as z from "zod";
import { type Failover } from "../../../hosts/plan/types";
import { type Facts } from "../../host/facts";
import { NODE_CONF } from "../../host/names";
import { byName, number, type Stored, text, textOrNull } from "./fields";

const formerLeader = z.object({
  host: text,
  /** Its release and its forwarder can give up the flag without a run. */
  stepsDown: z.boolean(),
});
export type FormerLeader = Stored<typeof formerLeader>;

/**
 * Says for each host since when the leader's copy of the inventory has it, in seconds by the leader's clock, or null if
 * it does not yet. A daemon that has started later knows the host.
 */
export type UnknownHosts = Readonly<Record<string, number | null>>;

const failover = { from: text, to: text, at: text } satisfies Record<keyof Failover, z.ZodType>;

export const leaderState = z.object({
  node: textOrNull.describe("The host that the inventory, or a failover, chooses, if any."),
  term: number.describe("Rises with each move."),
  stepsDown: z.boolean().default(false).describe("The node can give up the flag without a run."),
  pending: z.array(formerLeader).describe("Former leaders that may still have the flag."),
  /** It stays until the next move, so that it can be stored on a host. */
  movedFrom: z.array(formerLeader).describe("The leaders before the last move."),
  /** The leader's queue refuses these hosts until it restarts. */
  unknownHosts: byName(number.nullable())
    .optional()
    .describe("When the leader's inventory got each new host, in Unix seconds; null if not yet."),
  failover: z.object(failover).optional().describe("Stays until a person chooses a leader."),
});
export type LeaderState = Stored<typeof leaderState>;

const NO_LEADER = { node: null, term: 0, stepsDown: false, pending: [], movedFrom: [] };

/** Returns whether this is the node.conf of a host with the coordinator flag. */
export function hasFlag(nodeConf: string): boolean {
  return /^IS_COORDINATOR="true"$/m.test(nodeConf);
}

/** Returns the state at the start of a run in which `planned` is to lead. */
export function assignLeader(
  planned: string | null,
  previous: LeaderState = NO_LEADER,
): LeaderState {
  const { node, term, stepsDown } = previous;
  if (node === planned) return previous;
  const earlier = [...previous.pending, ...(node === null ? [] : [{ host: node, stepsDown }])];
  const pending = earlier.filter(({ host }) => host !== planned);
  // If the last choice has not been seen to lead, the newest data may still be with the leader before it.
  const skipped = (stepsDown ? [] : previous.movedFrom).filter(
    (one) =>
      one.stepsDown && one.host !== planned && !pending.some(({ host }) => host === one.host),
  );
  return {
    node: planned,
    term: term + 1,
    stepsDown: earlier.find(({ host }) => host === planned)?.stepsDown ?? false,
    pending,
    movedFrom: [...skipped, ...pending],
  };
}

/**
 * Returns whether a host's present release has the coordinator flag, the variable that makes its daemon lead. The
 * probe returns node.conf only where it differs from the wanted one.
 * @param wanted whether the host is to have the flag
 */
export function isFlagged(facts: Facts, wanted: boolean): boolean {
  const file = facts.files[NODE_CONF];
  return file !== undefined && (file.text === undefined ? wanted : hasFlag(file.text));
}
