/** Decides what `fleet rollback` takes back. Pure. */

import { type Facts } from "../../host/facts";
import { askedAt, type Deploy } from "../../host/facts/deploys";
import { isArmed } from "../../host/facts/pending";
import { compareText } from "../../shared/order";
import { type Deploys } from "./deploys";
import { type History } from "./history";
import { idAfter, runningCommit } from "./hostRecord";
import { switchOfRun } from "./switchUnderWay";
import { isDoubted } from "./verdicts";

export interface RollbackRequest {
  readonly now: string;
  readonly operator: string | null;
  /** The commit in the stack's file, if that is known. */
  readonly pin: string | undefined;
  /** The ID of `--for`. */
  readonly deployId: string | undefined;
}

/**
 * Returns the rollback to make. One that has begun is returned as it is, so that repeating the command finishes it.
 * @returns undefined if no deploy is known, or no release before it may run
 */
export function chooseRollback(deploys: Deploys, request: RollbackRequest): Deploy | undefined {
  const { fleet, evidence } = deploys;
  const { now, operator, deployId } = request;
  if (!evidence.hasVoters && !fleet.last) return undefined;
  const newest = deploysOfWorkers(deploys, deployId).at(-1);
  if (newest) return narrowedTo(newest, deploys, request);
  const { last, lastOfVoters } = fleet;
  // A run may have brought the deploy to a voter just before it noticed the rollback of the workers.
  const isForVoters =
    (deployId !== undefined && deployId <= (lastOfVoters?.id ?? "")) ||
    last?.from.id === lastOfVoters?.id;
  return last?.ofWorkers && !isForVoters ? last : fleet.rollback(now, operator);
}

/** Returns the deploys that only workers have, from the voters' last record up to the given ID. The oldest comes first. */
export function deploysOfWorkers(deploys: Deploys, upTo: string | undefined): Deploy[] {
  return [...deploys.evidence.hosts.keys()]
    .flatMap((name) => deploys.laterDeployOn(name, deploys.fleet.lastAskedAt) ?? [])
    .filter(({ id }) => upTo === undefined || id <= upTo)
    .sort((a, b) => compareText(a.id, b.id));
}

/**
 * Returns the rollback of a deploy that only workers have. A commit in the voters' record is withdrawn from every host, so
 * it names theirs only if the stack does too or a run is trying it now, and the voters have never had it.
 */
function narrowedTo({ to: left }: Deploy, deploys: Deploys, request: RollbackRequest): Deploy {
  const { pin, now, operator } = request;
  const { id, commit } = left;
  const isTried = [...deploys.evidence.hosts.values()].some(
    (facts) => switchOfRun(facts)?.commit === commit,
  );
  const isNamed = commit !== null && (commit === pin || isTried) && !deploys.fleet.knows(commit);
  const from = { id, commit: isNamed ? commit : null };
  const way = { from, to: deploys.ofMostVoters };
  return { ...deploys.fleet.newRollback(way, idAfter(left.id, now), operator), ofWorkers: true };
}

/** Returns the voters' deploy or rollback that has made a command for this ID out of date, if there is one. */
export function overtakenBy({ fleet }: Deploys, deployId: string): Deploy | undefined {
  const last = fleet.lastOfVoters;
  return last && last.id !== deployId && askedAt(last) > deployId ? last : undefined;
}

/** Returns whether this is the ID of a rollback of the voters' last deploy, which only other hosts have recorded. */
export function isRollbackWithoutVoters({ fleet, evidence }: Deploys, deployId: string): boolean {
  return [...evidence.hosts.values()]
    .flatMap(({ release }) => release.deploys ?? [])
    .some(
      ({ id, action, from }) =>
        id === deployId && action === "rollback" && from.id === fleet.lastOfVoters?.id,
    );
}

/**
 * Returns whether a deploy has brought the commit anywhere: the voters have had it, it has failed after its canary, or a
 * host runs or awaits it. A first installation is no deploy.
 */
export function wasDeployed(deploys: Deploys, commit: string): boolean {
  const { fleet, evidence } = deploys;
  const ofVoters = [
    ...commitsIn(fleet),
    ...evidence.agreed((facts) => [
      runningCommit(facts),
      ...(facts.history ?? []).flatMap((one) => (one.outcome === "ok" ? one.commit : [])),
    ]),
    ...fleet.code.verdicts.filter(isDoubted).map((one) => one.commit),
  ];
  const isAmong = (commits: readonly (string | null | undefined)[], history: History): boolean =>
    commits.some((one) => one && history.isSameCode(commit, one));
  const isOn = ([name, facts]: readonly [string, Facts]): boolean => {
    const [view, { pendingSwitch }] = [deploys.on(name), facts];
    const own = [runningCommit(facts), isArmed(pendingSwitch) ? pendingSwitch?.commit : null];
    return isAmong(own, view) && isAmong(commitsIn(view), view);
  };
  return isAmong(ofVoters, fleet) || [...evidence.hosts].some(isOn);
}

const commitsIn = ({ all }: History): (string | null)[] =>
  all.flatMap(({ from, to }) => [from.commit, to.commit]);
