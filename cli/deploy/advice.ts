/** Chooses the steps that are left after `fleet deploy`. They depend first of all on which commit is pinned in the end. */

import { commandLine } from "../../components/fleet/next/commandLine";
import { type NextStep } from "../../components/fleet/next/nextStep";
import { type RunRecap } from "../../components/fleet/report/commits";
import { SPLITS_FLEET } from "../../components/fleet/rollout/holds";
import { CLAIMS_REFUSED } from "../../components/fleet/work/conditions";
import { isCommitId } from "../../components/host/facts/deploys";
import { type MacResult, macStep } from "../mac/turn";
import { busyCanaries, type Deployment, type Ending, scopeOf } from "./deployment";
import { short } from "./lines";
import { waitStepFromNow } from "./waitText";

const ABOUT_CODE = { effect: "changes", urgency: "code" } as const;

export function stepsAfter(
  deployment: Deployment,
  ending: Ending,
  macs: readonly MacResult[] = [],
): NextStep[] {
  if (ending.pin === "undecided") return [afterUnfinishedRun(deployment)];
  if (ending.pin === "old")
    return [...afterRollback(deployment, ending.result), ...afterOldPin(deployment, ending)];
  const recap = ending.result;
  if (recap.isRolledBack) return afterRollback(deployment, recap);
  const mend = afterBadCommit(deployment, recap, macs);
  if (mend) return [mend];
  const leader = recap.leader?.planned;
  return [
    ...macs.flatMap((mac) => macStep("install", mac, leader)),
    ...forOtherHosts(deployment, recap, macs),
    ...afterNewPin(deployment),
  ];
}

const hasNewCommit = ({ target, pinned }: Deployment): boolean => target.commit !== pinned;

/** Returns the command for all hosts. It lacks an override that was given for only some. */
const onAllHosts = (deployment: Deployment, name: "up" | "deploy", ...words: string[]): string =>
  commandLine({ ...scopeOf(deployment), limit: [] }, name, ...words);

/** Returns the step that waits for a canary, if busy workers were all that kept the commit from its trial. */
function stepToWait(deployment: Deployment, recap: RunRecap | undefined): NextStep | undefined {
  const isBusy = busyCanaries(recap?.commits).length > 0 && !recap?.isRolledBack;
  return isBusy ? waitStepFromNow({ ...deployment, deployId: recap?.deployId }) : undefined;
}

function afterUnfinishedRun(deployment: Deployment): NextStep {
  const { pinned, stack } = deployment;
  const goBack = { advice: "to go back", command: commandLine({ stack }, "deploy", short(pinned)) };
  return {
    advice: "To go on",
    command: commandLine(scopeOf(deployment), "up"),
    ...ABOUT_CODE,
    or: hasNewCommit(deployment) ? [goBack] : [],
  };
}

function afterRollback({ stack }: Deployment, recap: RunRecap | undefined): NextStep[] {
  if (!recap?.isRolledBack) return [];
  const command = commandLine({ stack, deployId: recap.deployId }, "rollback");
  return [
    {
      advice: "To repeat the rollback on hosts that this run has changed since",
      command,
      ...ABOUT_CODE,
    },
  ];
}

function afterOldPin(deployment: Deployment, ending: Extract<Ending, { pin: "old" }>): NextStep[] {
  const { unconfirmed, wanted, result } = ending;
  const wait = deployment.waitsNext ? undefined : stepToWait(deployment, result);
  const confirm = isCommitId(wanted)
    ? {
        advice: "To pin the commit to which the fleet has gone back",
        command: commandLine({ stack: deployment.stack }, "deploy", wanted),
      }
    : {
        advice: "To see what the old pin would change, and to apply it",
        command: onAllHosts(deployment, "up"),
      };
  return [
    ...(unconfirmed === null ? [] : [{ ...confirm, ...ABOUT_CODE, isAlwaysShown: true } as const]),
    ...(result?.isRejected ? [shipFix(deployment)] : []),
    ...(wait ? [wait] : []),
  ];
}

function shipFix({ stack }: Deployment): NextStep {
  return {
    advice: "Fix or revert the rejected code, push that, and ship the new commit",
    command: commandLine({ stack }, "deploy", "COMMIT"),
    effect: "manual",
    urgency: "code",
  };
}

/** Returns the only step after a commit that stays pinned, although it has failed on a canary, after it, or on a Mac. */
function afterBadCommit(
  deployment: Deployment,
  { light, next, conditions = [], isRejected, deployId }: RunRecap,
  macs: readonly MacResult[],
): NextStep | undefined {
  const stopsWork = conditions.some(
    ({ code }) => code === CLAIMS_REFUSED.code || code === SPLITS_FLEET.code,
  );
  if (next && light === "red" && stopsWork)
    return { advice: next.text, command: next.command, effect: "changes", urgency: "fleet" };
  if (isRejected) return shipFix(deployment);
  const { target, stack } = deployment;
  const goBack = { advice: "To go back", command: commandLine({ stack, deployId }, "rollback") };
  if (macs.some(({ hasSwitched }) => hasSwitched)) return { ...goBack, ...ABOUT_CODE };
  const failed = macs.find(({ outcome }) => outcome === "failed");
  return (
    failed && {
      advice: `Remove the cause of the failure on ${failed.host}, and then go on`,
      command: commandLine({ ...scopeOf(deployment), deployId }, "deploy", short(target.commit)),
      effect: "manual",
      urgency: "code",
      or: [goBack],
    }
  );
}

function afterNewPin(deployment: Deployment): NextStep[] {
  if (!hasNewCommit(deployment)) return [];
  const advice = `Commit and push ${deployment.file}. Until then, other checkouts still pin ${short(deployment.pinned)}, and an up from there ships it again`;
  return [{ advice, effect: "manual", urgency: "code", isAlwaysShown: true }];
}

/** Returns the step for the hosts that neither run the commit, nor switch to it by themselves. */
function forOtherHosts(
  deployment: Deployment,
  recap: RunRecap,
  macs: readonly MacResult[],
): NextStep[] {
  const { commit: wanted } = deployment.target;
  const wait = stepToWait(deployment, recap);
  if (wait) return deployment.waitsNext ? [] : [wait];
  const { commits = [], members, pendingHosts = [] } = recap;
  const isBehind = commits.some(
    ({ host, commit }) => commit !== wanted && !members?.[host] && !pendingHosts.includes(host),
  );
  // `up` does not ask for a Mac's password.
  const hasMac = macs.some(({ outcome }) => outcome === "held");
  const command = hasMac
    ? onAllHosts(deployment, "deploy", short(wanted))
    : onAllHosts(deployment, "up");
  return hasMac || isBehind
    ? [{ advice: "To update the other hosts", command, ...ABOUT_CODE }]
    : [];
}
