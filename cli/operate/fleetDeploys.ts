/** Reads the fleet's deploys from a command's probes. */

import { factsOf } from "../../components/fleet/commandDecision";
import { Deploys } from "../../components/fleet/deploys/deploys";
import { lockedFacts } from "../../components/host/sudoPassword";
import { type HostSelection, type Probes } from "./hostSelection";

/** Each stack has deploys of its own. A Mac shows its record without the password. */
export function deploysIn({ plan, shardPlan }: HostSelection, probes: Probes): Deploys {
  const records = [...probes].flatMap(([name, probe]) => {
    const facts = factsOf(probe) ?? lockedFacts(probe);
    return facts?.release.current && shardPlan.hosts.has(name) ? [[name, facts] as const] : [];
  });
  return new Deploys(new Map(records), plan.voters.declared);
}
