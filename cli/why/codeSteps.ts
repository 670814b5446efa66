/** Chooses the steps that bring hosts, or the stack's pin, to the wanted commit. Pure. */

import { commandLine } from "../../components/fleet/next/commandLine";
import { shortCommit } from "../../components/fleet/run/versions";
import { stepByName } from "../control/rollbackSteps";
import { differsFromVoters, type FleetCode } from "../health/code";
import { lastFailureOn } from "../health/hostNeeds";
import {
  areAllTraining,
  byHand,
  change,
  codeIn,
  look,
  namesIn,
  onFleet,
  onHost,
  optional,
  type DraftStep,
  runCommand,
  scopeOfDeploy,
  type StepContext,
} from "./stepContext";

const deployOf = (context: StepContext, commit: string, ...flags: string[]): string =>
  commandLine(scopeOfDeploy(context), "deploy", commit, ...flags);

/** Returns the step for a pin that the voters do not run, or undefined if they do. */
export function pinStep(given: StepContext): DraftStep | undefined {
  const context = { ...given, hosts: [] };
  const { pin, pinState, commit } = codeIn(context) ?? {};
  if (!pin || !commit || pinState === "current") return undefined;
  const running = shortCommit(commit);
  // The hosts keep only their last deploys, and know nothing of a commit that they have skipped. So any pin may be an
  // old one, and a deploy from its checkout would take back the code, the settings and the inventory.
  const afterPull = `pull first, because this checkout may be out of date. If it still pins ${shortCommit(pin)}`;
  const step =
    pinState === "new"
      ? change(
          `${afterPull}, deploy that commit, which a canary tries as soon as one is free`,
          deployOf(context, pin, "--wait-for-canary"),
        )
      : pinState === "replaced"
        ? byHand(
            `update this checkout with git pull, so that it pins ${running} like the last deploy; then check again`,
            onFleet(context, "status"),
          )
        : change(
            `${afterPull}, pin ${running}, which the fleet runs, and then commit and push the stack's file`,
            deployOf(context, commit),
          );
  return { ...step, urgency: "code" };
}

/**
 * Returns the run that mends something on hosts whose daemons work. A run for only them would also give them a new pin,
 * and make a voter its canary. The deploy of that pin, which mends them too, then takes its place.
 */
export function mendStep(context: StepContext, advice: string): DraftStep {
  const ofPin = codeIn(context)?.pinState === "new" ? pinStep(context) : undefined;
  return ofPin ?? change(advice, runCommand(context));
}

/** Returns the step for hosts that lack the wanted commit, and will not get it by themselves. */
export function catchUpStep(context: StepContext): DraftStep {
  const code = codeIn(context);
  const names = namesIn(context);
  const ofPin = pinStep(context);
  if (ofPin) return ofPin;
  if (!code?.commit)
    return look(`see what a run would change on ${names}`, onFleet(context, "preview"));
  const wanted = shortCommit(code.commit);
  const facts = context.observation.facts.get(context.hosts[0] ?? "");
  const { rolledBackFrom, failed = [] } = facts?.release ?? {};
  if (rolledBackFrom?.commit === code.commit)
    return {
      ...byHand(
        `find out why somebody has rolled ${names} back; if that reason is gone, deploy ${wanted} there again`,
        runCommand(context),
      ),
      urgency: "later",
    };
  const hasFailed = failed.some(({ commit }) => commit === code.commit) || lastFailureOn(facts);
  if (facts?.pendingSwitch ? facts.pendingSwitch.error : hasFailed)
    return byHand(
      `remove the cause of the failure on ${names}, which is named above, and then try again`,
      runCommand(context),
    );
  // Without p2p:busyWorkers: drain, a run leaves a host that trains as it is.
  return areAllTraining(context) && !facts?.tracksJobs && !facts?.pendingSwitch
    ? change(
        `update ${names} to ${wanted} once the training has ended`,
        runCommand(context, "--wait-for-jobs"),
      )
    : change(
        `update ${names} to ${wanted}; a host that trains switches after its job`,
        runCommand(context),
      );
}

/** Returns the step for hosts that a rollback has left on withdrawn code. */
export function withdrawnStep(context: StepContext, isLockedMac: boolean): DraftStep {
  const code = codeIn(context);
  const [names, [host = ""]] = [namesIn(context), context.hosts];
  if (!code?.commit) return catchUpStep(context);
  const advice = `roll ${names} back to ${shortCommit(code.commit)}`;
  const scope = { ...scopeOfDeploy(context), limit: [] };
  if (canReturn(code, host))
    return isLockedMac
      ? change(
          `${advice}; this asks for its sudo password`,
          commandLine(scope, "install", host, "--rollback"),
        )
      : change(advice, commandLine(scope, "rollback"));
  // A deploy of the old commit would take the place of a fix that is pinned already.
  const fix = code.pinState === "new" ? pinStep(context) : undefined;
  return fix ?? change(advice, deployOf(context, code.commit));
}

/** Returns whether the host's previous release has the voters' code. */
function canReturn({ deploys, commit }: FleetCode, host: string): boolean {
  const facts = deploys.hostReports.hosts.get(host);
  const step = facts && !facts.pendingSwitch ? stepByName(facts, deploys.on(host)) : undefined;
  return step?.kind === "return" && deploys.fleet.isSameCode(step.move.to.commit, commit);
}

/**
 * Returns the command that gives the voters' code to a Mac whose sudo needs a password. `fleet install` sends the folder
 * of the last run, which has the voters' code only if their last deploy is still pinned.
 */
export function macCommand(context: StepContext): string {
  const code = codeIn(context);
  if (!code?.commit) return onHost(context, "install");
  const isRolledBack = code.deploys.fleet.lastOfVoters?.action === "rollback";
  return code.pinState !== "current" || isRolledBack || hasLaterRun(code)
    ? deployOf(context, code.commit)
    : onHost(context, "install");
}

/** Returns whether a host with the voters' code has another commit ready, which a run from another checkout has left. */
function hasLaterRun(code: FleetCode): boolean {
  return [...code.deploys.hostReports.hosts].some(
    ([name, { prepared }]) =>
      prepared?.hasCommit && !differsFromVoters(code, code.deploys.releaseOn(name).commit ?? ""),
  );
}

/** Returns the step for a Mac that has other code than the voters. */
export function macStep(context: StepContext): DraftStep {
  const advice = `install the voters' commit on ${namesIn(context)}; this asks for its sudo password`;
  const step: DraftStep = { ...change(advice, macCommand(context)), urgency: "later" };
  return pinStep(context) ?? (isSuspect(context) ? optional(step) : step);
}

/** Returns whether the voters' commit has failed, or the fleet shows a fault for which another step takes it back. */
function isSuspect({ observation, code }: StepContext): boolean {
  const { leader, problems = [] } = observation.status;
  return (
    leader?.state === "several" ||
    problems.some(({ kind }) => kind === "claims-refused" || kind === "job-starts-fail") ||
    !!code?.deploys.fleet.isRejected(code.commit)
  );
}
