/**
 * A rollback takes back a deploy, and not a run. This decides whether a run begins a new deploy, or continues one. Pure.
 * Example: an `up` ships B while w2 is off. The `up` that later gives w2 B continues that deploy, so one rollback undoes
 * both.
 * Rules: components/fleet/deploys/README.md#the-record
 */

import { areSameSettings, settingsOf } from "../../host/carried";
import { changesServices } from "../../host/compareServices";
import { shortDigest } from "../../host/digest";
import { type Deploy, type WantedRelease } from "../../host/facts/deploys";
import { codeDigest } from "../../host/facts/prepared";
import { bringsNewCode, startsOtherwise } from "../../host/restart";
import { LIMITED } from "../conditions/probe";
import { type Deploys } from "../deploys/deploys";
import { idAfter } from "../deploys/hostRecord";
import { isPlanned } from "./forecast";
import { isActivated, restarts, type Task, type TaskResult } from "./task";

export interface RunOfDeploy {
  readonly commit: string | null;
  readonly now: string;
  readonly operator: string | null;
  /** True if `fleet deploy` has pinned the commit for this run. @default false */
  readonly isOfCommand?: boolean;
  /** True for a pass of `fleet repair`, which only restores what was confirmed. */
  readonly isRepair: boolean;
  /** Says whether the last run has left a host without its release. */
  readonly wasLeftBehind: (name: string) => boolean;
}

export interface RunDeploy {
  /** The deploys as the run has found them. */
  readonly earlier: Deploys;
  /** The run belongs to this deploy. It is undefined if no host has ever had another release. */
  readonly deploy: Deploy | undefined;
  readonly isNew: boolean;
  /** Returns the deploy that a host records with the run's release. New settings of a few workers are no deploy for the rest. */
  readonly deployOn: (name: string) => Deploy | undefined;
  /** True if the run finishes a rollback, although hosts outside its limit have gone back to other settings. */
  readonly hasOtherSettings?: boolean;
}

export function deployOf(tasks: readonly Task[], earlier: Deploys, run: RunOfDeploy): RunDeploy {
  const { fleet, hostReports, ofMostVoters } = earlier;
  const { last } = fleet;
  const wanted = last?.to ?? ofMostVoters;
  const digest = shortDigest(tasks.map(releaseOf));
  const hasNewCode = !fleet.isSameCode(run.commit, wanted.commit);
  const mayHaveNewSettings = digest !== last?.digest && !run.isRepair;
  const changing = tasks.filter(
    (task) => mayHaveNewSettings && getsNewSettings(task, earlier, wanted, run),
  );
  // After a rollback, a limited run for the hosts that could not go back belongs to that rollback.
  const finishesRollback = last?.action === "rollback" && changing.every(isOutsideLimit);
  const continued = last && withCommit(last, run.commit);
  if (!hasNewCode && (changing.length === 0 || finishesRollback)) {
    const hasOtherSettings = changing.length > 0;
    return {
      earlier,
      isNew: false,
      deploy: continued,
      deployOn: () => continued,
      hasOtherSettings,
    };
  }

  const { id, resumedAt } = idOf(earlier, digest, run.now);
  // C was tried on one voter, and this run ships B, which most voters still run. A rollback of that must not lead to C.
  const undoesTrial =
    last?.action === "up" &&
    hasNewCode &&
    fleet.isSameCode(run.commit, ofMostVoters.commit) &&
    !tasks.some((task) => getsNewSettings(task, earlier, ofMostVoters, run));
  const leavesVoterOut = tasks.some((task) => task.isVoter && isOutsideLimit(task));
  const isTrial = (leavesVoterOut && !undoesTrial) || undefined;
  const way = undoesTrial
    ? { from: last.to, to: { id: ofMostVoters.id, commit: run.commit } }
    : { from: ofMostVoters, to: { id, commit: run.commit } };
  // New settings from the same checkout do not show that its pin has been pushed.
  const isOfCommand = (hasNewCode ? run.isOfCommand : fleet.isPinnedByCommand) || undefined;
  const about = { operator: run.operator, revision: 0, digest, isTrial, isOfCommand, resumedAt };
  const deploy: Deploy = { id, action: "up", ...way, ...about };
  const names = changing.map(({ name }) => name);
  // New settings of a few workers must not become the fleet's last deploy, which a rollback would then take for the bad
  // one.
  const isOfFleet =
    hasNewCode || hostReports.onMost((_, name) => names.includes(name) || undefined).length > 0;
  const deployOn = (name: string) => (isOfFleet || names.includes(name) ? deploy : continued);
  return { earlier, isNew: resumedAt === undefined, deploy, deployOn };
}

/**
 * Returns the ID of a deploy that the voters do not have. If a run on some workers has begun it, it keeps its ID: a new
 * one would cancel their pending switches. Only an ID between the voters' last one and now is taken from a worker.
 */
function idOf({ fleet, hostReports }: Deploys, digest: string, now: string) {
  const recorded = [...hostReports.hosts.values()].flatMap(({ release }) => release.deploys ?? []);
  let unused = idAfter(fleet.lastAskedAt, now);
  // With a clock that is behind, a trial on a worker may have got this ID already.
  while (recorded.some(({ id }) => id === unused)) unused = idAfter(unused, now);
  const isOpen = ({ id }: Deploy): boolean => (fleet.last?.id ?? "") < id && id < unused;
  const begun = recorded.find((one) => one.action === "up" && one.digest === digest && isOpen(one));
  return { id: begun?.id ?? unused, resumedAt: begun && unused };
}

const isOutsideLimit = ({ activate: { decision } }: Task): boolean =>
  decision.kind === "waiting" && decision.code === LIMITED.code;

function releaseOf({ name, prepare, activate }: Task): unknown[] {
  if (prepare.spec.state === "absent" || activate.spec.state === "absent") return [];
  return [name, activate.spec.digest, codeDigest(prepare.spec)];
}

/** Returns whether a host that has the wanted release would get another. What the agent carries is no release. */
function getsNewSettings(task: Task, deploys: Deploys, wanted: WantedRelease, run: RunOfDeploy) {
  const { name, facts, activate, handover } = task;
  if (
    !facts ||
    !deploys.hostReports.hosts.has(name) ||
    activate.spec.state === "absent" ||
    handover
  )
    return false;
  const [history, running] = [deploys.on(name), deploys.releaseOn(name)];
  // A rollback returns a host to what it had before, with or without the settings that it had missed then.
  const hasGoneBack = deploys.fleet.last?.action === "rollback" && !!facts.release.rolledBackFrom;
  const catchesUp =
    !history.isSameCode(running.commit, wanted.commit) ||
    deploys.hasMissed(name, wanted) ||
    history.isWithdrawn(running) ||
    ((hasGoneBack || run.wasLeftBehind(name)) && history.mayLackSettings(running, wanted));
  const isRepaired = facts.jobs.changes.some(({ fault }) => fault === "damaged");
  if (catchesUp) return false;
  const { spec } = activate;
  const hasOtherSettings =
    facts.release.good !== spec.digest &&
    (startsOtherwise(spec.release, facts) || changesServices(spec, facts)) &&
    !areSameSettings(settingsOf(spec.release), facts.release.settings);
  return hasOtherSettings || (bringsNewCode(spec, facts) && !isRepaired);
}

/** A commit that leaves the daemon's code as it is belongs to the deploy before it. */
function withCommit(deploy: Deploy, commit: string | null): Deploy {
  if (commit === null || commit === deploy.to.commit) return deploy;
  return { ...deploy, to: { ...deploy.to, commit }, revision: deploy.revision + 1 };
}

/** Returns whether the fleet wants the run's release after it. An attempt that no host has taken is no deploy. */
export function isDeployed(
  { isNew }: RunDeploy,
  tasks: Iterable<Task>,
  results: ReadonlyMap<string, TaskResult>,
): boolean {
  const hasTaken = (task: Task): boolean => {
    const result = results.get(task.name);
    const changes = restarts(task) || changesServices(task.activate.spec, task.facts);
    const stays = task.activate.spec.state === "present" && !!task.facts?.release.good;
    return stays && changes && !task.heldRelease && (isActivated(result) || isPlanned(result));
  };
  return !isNew || [...tasks].some(hasTaken);
}
