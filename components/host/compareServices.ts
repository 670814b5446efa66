/** Compares the team's services on a host with those of the wanted release. Pure. */

import { compareInstalled } from "./compareParts";
import { sha256 } from "./digest";
import { differs, type Drift, missing, unwanted } from "./drift";
import { type Facts } from "./facts";
import { teamName } from "./serviceNames";
import { type ActivateSpec, type Release, type ReleasedService } from "./spec";

const serviceLabel = (name: string): string => `p2p:services.${name}`;

export function compareServices({ services = [] }: Release, facts: Facts): Drift[] {
  const names = services.map(({ name }) => teamName(name));
  const others = Object.entries(facts.teamServices ?? {})
    .filter(([name, { installed }]) => installed !== null && !names.includes(name))
    .map(([name, { condition }]) =>
      unwanted({ kind: "team-service", name }, serviceLabel(name), condition),
    );
  return [...services.flatMap((service) => compareService(service, facts)), ...others];
}

function compareService(service: ReleasedService, facts: Facts): Drift[] {
  const name = teamName(service.name);
  const [what, found] = [serviceLabel(name), facts.teamServices?.[name]];
  const subject = { kind: "team-service", name } as const;
  if (!found?.installed) return [missing(subject, what, "running")];
  // Also a standby: the host that is to run the service leads again.
  if (found.condition !== "running") {
    const isDamage = ["crashed", "stopped"].includes(found.condition);
    return [differs({ ...subject, isDamage }, what, "running", `${found.condition}: ${found.why}`)];
  }
  return compareInstalled(subject, what, service, found.installed, facts);
}

/** Returns whether a new release starts or restarts one of the team's services. */
export function changesServices(spec: ActivateSpec, facts: Facts | undefined): boolean {
  if (
    spec.state === "absent" ||
    spec.keepsRelease ||
    !facts ||
    facts.release.current === spec.digest
  )
    return false;
  return (spec.release.services ?? []).some(({ name, digest, service }) => {
    const found = facts.teamServices?.[teamName(name)]?.installed;
    return found?.digest !== digest || found.file?.digest !== sha256(service);
  });
}
