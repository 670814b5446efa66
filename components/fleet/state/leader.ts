/** Defines and updates what a stack remembers about leadership from one run to the next. Pure. */

import { type Failover } from "../../../hosts/plan/types";

export interface FormerLeader {
  readonly host: string;
  /** Its release and its forwarder can give up the flag without a run. */
  readonly stepsDown: boolean;
}

/**
 * Says for each host since when the leader's copy of the inventory has it, in seconds by the leader's clock, or null if
 * it does not yet. A daemon that has started later knows the host.
 */
export type UnknownHosts = Readonly<Record<string, number | null>>;

/** The stack's output `leader`. */
export interface LeaderState {
  /** The host that the inventory, or a failover, chooses; null without a coordinator. */
  readonly node: string | null;
  /** Rises with each move. */
  readonly term: number;
  /** Whether `node` can give up the flag without a run. */
  readonly stepsDown: boolean;
  /** Former leaders that no run has taken the flag from yet. */
  readonly pending: readonly FormerLeader[];
  /** `pending` at the start of the last move. It stays until the next move, so that it can be stored on a host. */
  readonly movedFrom: readonly FormerLeader[];
  /** Hosts that the leader's queue refuses until it restarts; only with `p2p:onboarding: automatic`. @default none */
  readonly unknownHosts?: UnknownHosts;
  /** Stays until a person chooses a leader in the inventory. @default none */
  readonly failover?: Failover;
}

const NO_LEADER = { node: null, term: 0, stepsDown: false, pending: [], movedFrom: [] };

/** Derives the state of a stack from before the output existed, from its hosts' node.conf. */
export function leaderStateFromNodeConf(
  nodeConf: Readonly<Record<string, string>>,
): LeaderState | undefined {
  const node = Object.keys(nodeConf).find((host) => hasFlag(nodeConf[host] ?? ""));
  return node === undefined ? undefined : { ...NO_LEADER, node, term: 1 };
}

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
  return {
    node: planned,
    term: term + 1,
    stepsDown: earlier.find(({ host }) => host === planned)?.stepsDown ?? false,
    pending,
    movedFrom: pending,
  };
}
