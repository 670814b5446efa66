/** Lets the preview of a deploy that is going to wait for a canary show what the run after that wait will do. */

import { type ProbeResult } from "../../host/probe/types";

/** Names the busy host that the preview takes for free. Only `fleet deploy` sets it. */
export const FREE_CANARY_VARIABLE = "FLEET_FREE_CANARY";

export function withFreeCanary(
  probes: ReadonlyMap<string, ProbeResult>,
): ReadonlyMap<string, ProbeResult> {
  const name = process.env[FREE_CANARY_VARIABLE] ?? "";
  const probe = probes.get(name);
  if (!probe || !("facts" in probe) || !probe.facts) return probes;
  return new Map(probes).set(name, { ...probe, facts: { ...probe.facts, runningJobs: [] } });
}
