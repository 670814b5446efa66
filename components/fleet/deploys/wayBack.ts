/** Decides what `fleet rollback` takes back. Pure. */

import { askedAt, type Deploy } from "../../host/facts/deploys";
import { type Deploys } from "./deploys";
import { idAfter } from "./hostRecord";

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
  const isForVoters = deployId !== undefined && deployId <= (fleet.lastOfVoters?.id ?? "");
  return fleet.last?.ofWorkers && !isForVoters ? fleet.last : fleet.rollback(now, operator);
}

/** Returns the deploys that only workers have, from the voters' last record up to the given ID. The oldest comes first. */
export function deploysOfWorkers(deploys: Deploys, upTo: string | undefined): Deploy[] {
  return [...deploys.evidence.hosts.keys()]
    .flatMap((name) => deploys.laterDeployOn(name, deploys.fleet.lastAskedAt) ?? [])
    .filter(({ id }) => upTo === undefined || id <= upTo)
    .sort((a, b) => a.id.localeCompare(b.id));
}

/**
 * Returns the rollback of a deploy that only workers have. A commit in the voters' record is withdrawn from every host, so
 * it names theirs only if the stack does too, and the voters have never had it.
 */
function narrowedTo({ to: left }: Deploy, deploys: Deploys, request: RollbackRequest): Deploy {
  const { pin, now, operator } = request;
  const isNamed = left.commit === pin && !deploys.fleet.knows(pin);
  const from = { id: left.id, commit: isNamed ? pin : null };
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

/** Returns whether no host that answers has been given the pinned commit, or has rejected it. */
export function isPinUnaccountedFor(deploys: Deploys, pin: string): boolean {
  const views = [...deploys.evidence.hosts.keys()].map((name) => deploys.on(name));
  return ![deploys.fleet, ...views].some((history) => history.knows(pin));
}
