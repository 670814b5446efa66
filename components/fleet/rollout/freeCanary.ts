/** Lets a preview treat a busy canary as idle, to show what `fleet deploy` will do once it has waited for that host. */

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
