/**
 * While all workers train, `fleet deploy` offers to wait for a canary. Its plan has to show the run after that wait.
 * Example: w1 and w2 train. The preview hides w1's job, so the plan has w1 as the canary, and the voters' restarts.
 * Rules: components/fleet/rollout/README.md#which-host-is-the-canary
 */

import { type ProbeResult } from "../../host/probe/types";

/** Names the busy host that the preview treats as idle. Only `fleet deploy` sets it. */
export const FREE_CANARY_VARIABLE = "FLEET_FREE_CANARY";

export function withFreeCanary(
  probes: ReadonlyMap<string, ProbeResult>,
): ReadonlyMap<string, ProbeResult> {
  const name = process.env[FREE_CANARY_VARIABLE] ?? "";
  const probe = probes.get(name);
  if (!probe || !("facts" in probe) || !probe.facts) return probes;
  return new Map(probes).set(name, { ...probe, facts: { ...probe.facts, runningJobs: [] } });
}
