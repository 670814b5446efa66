/**
 * The leader's daemon reads the inventory only at its start, and its queue refuses hosts that were added later. This
 * tracks those hosts from run to run. Pure.
 * Example: the leader started at 9:00, and its inventory got gpu-9 at 10:00. gpu-9 counts as unknown until the leader's
 * daemon has started again.
 * Rules: components/fleet/leader/README.md
 */

import { type FleetPlan } from "../../../hosts/plan/types";
import { type Facts } from "../../host/facts";
import { type FleetSettings } from "../settings/fleetSettings";
import { type UnknownHosts } from "../state/leader";

export interface QueueView {
  /** All hosts of the inventory, also those that are switched off: the queue accepts these too. */
  readonly names: readonly string[];
  /** Those of them that the stack's last run did not have. */
  readonly added: readonly string[];
  readonly remembered: UnknownHosts;
  /** The leader's facts, or undefined if it could not be probed. */
  readonly facts: Facts | undefined;
}

/** Returns the hosts that the running daemon does not know. Its log names those that the stack has not remembered. */
export function unknownHosts({ names, added, remembered, facts }: QueueView): UnknownHosts {
  const startedAt = facts?.service?.startedAt ?? -Infinity;
  const since = new Map<string, number | null>([
    ...[...added, ...(facts?.refusedWork ?? [])].map((name) => [name, null] as const),
    ...Object.entries(remembered).filter(([, time]) => time === null || startedAt <= time),
  ]);
  return Object.fromEntries([...since].filter(([name]) => names.includes(name)));
}

/** Records that the leader's copy of the inventory has these hosts from now on. */
export function inCopySince(unknown: UnknownHosts, { at }: Facts): UnknownHosts {
  const now = Math.floor(Date.parse(at) / 1000);
  return Object.fromEntries(Object.entries(unknown).map(([name, time]) => [name, time ?? now]));
}

/** Returns whether a run restarts the leader for a host that its queue does not know. */
export function restartsForNewHosts(
  { onboarding, inventoryCopy }: FleetSettings,
  plan: FleetPlan,
): boolean {
  const leader = plan.hosts.get(plan.coordinator ?? "");
  const isMac = leader?.action === "deploy" && leader.byInstaller === true;
  return (onboarding === "automatic" || isMac) && inventoryCopy !== "none";
}
