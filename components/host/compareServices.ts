/** Compares the team's services on a host with those of the wanted release. Pure. */

import { compareInstalled } from "./compareParts";
import { sha256 } from "./digest";
import { type Drift } from "./drift";
import { type Facts } from "./facts";
import { type ActivateSpec, type Release, type ReleasedService } from "./spec";
import { teamName } from "./serviceNames";

export const serviceLabel = (name: string): string => `p2p:services.${name}`;

export function compareServices({ services = [] }: Release, facts: Facts): Drift[] {
  const names = services.map(({ name }) => teamName(name));
  const others = Object.entries(facts.teamServices ?? {})
    .filter(([name, { installed }]) => installed !== null && !names.includes(name))
    .map(([name, { condition }]): Drift => ({
      what: serviceLabel(name),
      want: "absent",
      is: condition,
    }));
  return [...services.flatMap((service) => compareService(service, facts)), ...others];
}

function compareService(service: ReleasedService, facts: Facts): Drift[] {
  const name = teamName(service.name);
  const [what, found] = [serviceLabel(name), facts.teamServices?.[name]];
  if (!found?.installed) return [{ what, want: "running", is: "absent" }];
  // Also a standby: the host that is to run the service leads again.
  if (found.condition !== "running")
    return [{ what, want: "running", is: `${found.condition}: ${found.why}` }];
  return compareInstalled(what, service, found.installed, facts);
}

/** Returns whether a new release starts or restarts one of the team's services. */
export function changesServices(spec: ActivateSpec, facts: Facts | undefined): boolean {
  if (spec.state === "absent" || !facts || facts.release.current === spec.digest) return false;
  return (spec.release.services ?? []).some(({ name, digest, service }) => {
    const found = facts.teamServices?.[teamName(name)]?.installed;
    return found?.digest !== digest || found.file?.digest !== sha256(service);
  });
}
