/**
 * The operator types `fleet rollback`. This decides which deploy that takes back, and to which release. Pure.
 * Example: B went to all hosts, and then C only to w1. The rollback takes back C, and the other hosts stay on B.
 * Rules: components/fleet/deploys/README.md#what-a-rollback-takes-back
 */

import { type Facts } from "../../host/facts";
import { askedAt, type Deploy } from "../../host/facts/deploys";
import { isStillPending } from "../../host/facts/pending";
import { compareText } from "../../shared/order";
import { type Deploys } from "./deploys";
import { type History } from "./history";
import { idAfter, runningCommit } from "./hostRecord";
import { switchOfRun } from "./switchUnderWay";
import { isLateFailure } from "./verdicts";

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
  const { fleet, hostReports } = deploys;
  const { now, operator, deployId } = request;
  if (!hostReports.hasVoters && !fleet.last) return undefined;
  const newest = deploysOfWorkers(deploys, deployId).at(-1);
  if (newest) return narrowedTo(newest, deploys, request);
  const { last, lastOfVoters } = fleet;
  // The last record may be a rollback of workers, which a repeat only finishes. But the voters' deploy is meant if
  // `--for` names it, or if a run has brought the same deploy to a voter just before it noticed that rollback.
  const isForVoters =
    (deployId !== undefined && deployId <= (lastOfVoters?.id ?? "")) ||
    last?.from.id === lastOfVoters?.id;
  return last?.ofWorkers && !isForVoters ? last : fleet.rollback(now, operator);
}

/** Returns the deploys that only workers have, from the voters' last record up to the given ID. The oldest comes first. */
export function deploysOfWorkers(deploys: Deploys, upTo: string | undefined): Deploy[] {
  return [...deploys.hostReports.hosts.keys()]
    .flatMap((name) => deploys.laterDeployOn(name, deploys.fleet.lastAskedAt) ?? [])
    .filter(({ id }) => upTo === undefined || id <= upTo)
    .sort((a, b) => compareText(a.id, b.id));
}

/**
 * Returns the rollback of a deploy that only workers have. A commit that its record names is withdrawn from every host,
 * so a worker's word must not be enough: the stack has to pin it or a run has to be trying it, and the voters must never
 * have had it.
 */
function narrowedTo({ to: left }: Deploy, deploys: Deploys, request: RollbackRequest): Deploy {
  const { pin, now, operator } = request;
  const { id, commit } = left;
  const isTried = deploys.hostReports.hosts
    .values()
    .some((facts) => switchOfRun(facts)?.commit === commit);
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
export function isRollbackWithoutVoters(
  { fleet, hostReports }: Deploys,
  deployId: string,
): boolean {
  return [...hostReports.hosts.values()]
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
  const { fleet, hostReports } = deploys;
  const ofVoters = [
    ...commitsIn(fleet),
    ...hostReports.agreed((facts) => [
      runningCommit(facts),
      ...(facts.history ?? []).flatMap((one) => (one.outcome === "ok" ? one.commit : [])),
    ]),
    ...fleet.code.verdicts.filter(isLateFailure).map((one) => one.commit),
  ];
  const isAmong = (commits: readonly (string | null | undefined)[], history: History): boolean =>
    commits.some((one) => one && history.isSameCode(commit, one));
  const isOn = ([name, facts]: readonly [string, Facts]): boolean => {
    const [view, { pendingSwitch }] = [deploys.on(name), facts];
    const own = [
      runningCommit(facts),
      isStillPending(pendingSwitch) ? pendingSwitch?.commit : null,
    ];
    return isAmong(own, view) && isAmong(commitsIn(view), view);
  };
  return isAmong(ofVoters, fleet) || [...hostReports.hosts].some(isOn);
}

const commitsIn = ({ all }: History): (string | null)[] =>
  all.flatMap(({ from, to }) => [from.commit, to.commit]);
