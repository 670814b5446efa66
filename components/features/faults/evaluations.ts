/**
 * Decides whether the loop on the leader may send its evaluations to the daemon. Pure.
 *
 * The service's runner looks at the leader's checkout each time it starts the loop. That covers a commit which brings or
 * mends the fault, a rollback and a self-managed leader, without a change of the release. The controller decides only
 * about what the runner cannot see: hosts whose code is not the leader's.
 */

import { type DeployHostPlan } from "../../../hosts/plan/types";
import { matchesLimit } from "../../fleet/common/limit";
import { type FleetSettings } from "../../fleet/settings/fleetSettings";
import { type Facts } from "../../host/facts";
import { trainingOf } from "../../host/facts/jobs";
import { BASE } from "../../host/names";
import { isLoop } from "../../host/notes/loop";
import { installedName } from "../../host/serviceNames";
import { type HostPart, type TeamService } from "../../host/spec";
import { evaluationVariables } from "../../ringrift/evaluations";
import { FAULTS, WRONG_FILE } from "../../ringrift/faults";
import { type Checkouts } from "./checkouts";

export function withWrongFile(checkouts: Checkouts): string[] {
  return [...checkouts].flatMap(([host, { faults }]) => (faults.includes(WRONG_FILE) ? host : []));
}

/**
 * Returns the hosts whose code would evaluate the wrong model file. While there are any, the training loop does not get
 * the variables that send its evaluations to the daemon.
 */
export function withholdingHosts(
  { source, limit, rollout }: Pick<FleetSettings, "source" | "limit" | "rollout">,
  leader: string,
  checkouts: Checkouts,
  seen: ReadonlyMap<string, Facts | undefined>,
): string[] {
  const faulty = withWrongFile(checkouts);
  // The leader counts too, so that the first run after the team's edit restarts the loop.
  if (source === null) return faulty;
  const { commit } = source;
  // A fault of the wanted commit is left to the runner, unless the leader's checkout was edited and hides it.
  const isHiddenOnLeader = checkouts.get(leader)?.commit === commit && !faulty.includes(leader);
  const staysBehind = (host: string, facts = seen.get(host)): boolean =>
    facts === undefined ||
    !matchesLimit(host, limit) ||
    (facts.obstacles ?? []).length > 0 ||
    (facts.release.failed ?? []).some((failed) => failed.commit === commit) ||
    (!rollout.endJobs && trainingOf(facts).length > 0);
  return faulty
    .filter((host) => host !== leader)
    .filter((host) =>
      checkouts.get(host)?.commit === commit ? isHiddenOnLeader : staysBehind(host),
    );
}

/** @returns undefined if the daemon would refuse the loop, which sends no token */
export function daemonUrl(leader: DeployHostPlan, requiresToken: boolean): string | undefined {
  if (!requiresToken) return `http://127.0.0.1:${leader.port}`;
  // At the node's own address, the forwarder adds the token.
  return leader.forwarded ? `http://${leader.loopback}:${leader.port}` : undefined;
}

/** Adds the variables to the part's training loops, for the runner to set if the checkout lacks the fault. */
export function withEvaluations(part: HostPart, url: string): HostPart {
  const fault = FAULTS.find(({ id }) => id === WRONG_FILE);
  if (!fault) throw new Error(`the table of faults lacks ${WRONG_FILE}`);
  const offer = (service: TeamService): TeamService => {
    if (!isLoop(service.program.argv)) return service;
    const folder = `${BASE}/services/${installedName(service.name)}/state`;
    const environment = evaluationVariables(url, folder);
    const unlessFault = { id: fault.id, file: fault.file, sign: fault.sign, environment };
    return { ...service, program: { ...service.program, unlessFault } };
  };
  return part.teamServices ? { ...part, teamServices: part.teamServices.map(offer) } : part;
}
