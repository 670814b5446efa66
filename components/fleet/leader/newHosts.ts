/** The hosts that the leader's queue refuses, because it reads the inventory only once after its start. Pure. */

import { type Facts } from "../../host/facts";
import { type UnknownHosts } from "../state/leader";

export interface QueueView {
  /** All hosts of the inventory, also those that are switched off: the queue accepts these too. */
  readonly names: readonly string[];
  /** Those of them that the stack's last run did not have. */
  readonly added: readonly string[];
  readonly remembered: UnknownHosts;
  /** The leader's; undefined if it could not be probed. */
  readonly facts: Facts | undefined;
}

/** The hosts that the running daemon does not know. Its log names those that the stack's memory lacks. */
export function unknownHosts({ names, added, remembered, facts }: QueueView): UnknownHosts {
  const startedAt = facts?.service?.startedAt ?? -Infinity;
  const since = new Map<string, number | null>([
    ...[...added, ...(facts?.refusedWork ?? [])].map((name) => [name, null] as const),
    ...Object.entries(remembered).filter(([, time]) => time === null || startedAt <= time),
  ]);
  return Object.fromEntries([...since].filter(([name]) => names.includes(name)));
}

/** The same hosts, once the leader's copy of the inventory has them. */
export function inCopySince(unknown: UnknownHosts, { at }: Facts): UnknownHosts {
  const now = Math.floor(Date.parse(at) / 1000);
  return Object.fromEntries(Object.entries(unknown).map(([name, time]) => [name, time ?? now]));
}
