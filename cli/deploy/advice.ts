/** Says what is left to do after `fleet deploy`. That depends first of all on which commit is pinned in the end. Pure. */

import { withFlags, withOverrides } from "../../components/fleet/overrides";
import { type RunRecap } from "../../components/fleet/report/commits";
import { forFlag, isCommitId } from "../../components/host/facts/deploys";
import { hostList } from "../../components/shared/hostList";
import { type MacResult } from "../mac/turn";
import { busyCanaries, type Deployment, type Ending } from "./deployment";
import { short } from "./lines";
import { waitCommands } from "./waitText";

export function adviceOf(
  deployment: Deployment,
  ending: Ending,
  macs: readonly MacResult[],
): string[] {
  if (ending.pin === "undecided") return afterUnfinishedRun(deployment);
  const rolledBack = when(
    ending.result?.isRolledBack === true,
    "Hosts that the run has changed since need that rollback to be repeated.",
  );
  if (ending.pin === "old") return [...afterOldPin(deployment, ending), ...rolledBack];
  const afterFailure = ending.result.isRolledBack
    ? rolledBack
    : adviceAfterFailure(deployment, ending.result, macs);
  return afterFailure ?? afterNewPin(deployment, ending.result, macs);
}

const when = (condition: boolean, line: string): string[] => (condition ? [line] : []);

const hasNewCommit = ({ target, pinned }: Deployment): boolean => target.commit !== pinned;

const suspendedUntil = ({ hasRepair }: Deployment, event: string): string[] =>
  when(hasRepair, `fleet repair and failover are suspended until ${event}.`);

/** An override that was given for some hosts must not reach all of them unasked. */
function upCommand({ limit, stackFlag }: Deployment): string {
  const command = `npx fleet up${stackFlag}`;
  return limit ? command : withFlags(withOverrides(command));
}

/** Returns the commands that wait for a canary, if busy workers were all that kept the commit from its trial. */
function commandsToWait(deployment: Deployment, recap: RunRecap | undefined): string[] {
  const isBusy = busyCanaries(recap?.commits).length > 0 && !recap?.isRolledBack;
  return isBusy ? waitCommands({ ...deployment, deployId: recap?.deployId }) : [];
}

function afterUnfinishedRun(deployment: Deployment): string[] {
  const { file, target, pinned, stackFlag } = deployment;
  const goOn = `${file} pins ${short(target.commit)}. To go on: ${upCommand(deployment)}`;
  if (!hasNewCommit(deployment)) return [goOn];
  const goBack = `To go back: npx fleet deploy ${short(pinned)}${stackFlag}`;
  return [goOn, goBack, ...suspendedUntil(deployment, "one of these has run")];
}

function afterOldPin(deployment: Deployment, ending: Extract<Ending, { pin: "old" }>): string[] {
  const { file, pinned, stackFlag, hasRepair } = deployment;
  const { unconfirmed, wanted, result } = ending;
  const back = `${file} pins ${short(pinned)} again`;
  const wait = deployment.waitsNext ? [] : commandsToWait(deployment, result);
  if (unconfirmed === null)
    return [`${back}${hasRepair && result ? ", and fleet repair goes on" : ""}.`, ...wait];
  const why =
    typeof unconfirmed === "string" ? unconfirmed : `it would change ${hostList(unconfirmed, 2)}`;
  return [
    `${back}. That is not applied, because ${why}.`,
    isCommitId(wanted)
      ? `To pin the commit that it has gone back to: npx fleet deploy ${wanted}${stackFlag}`
      : `To see the changes and apply them: ${upCommand(deployment)}`,
    ...wait,
    ...suspendedUntil(deployment, "then"),
  ];
}

/** Returns the advice for a commit that stays pinned although a canary has rejected it, or a Mac has failed with it. */
function adviceAfterFailure(
  { file, target, stackFlag }: Deployment,
  { isRejected, deployId }: RunRecap,
  macs: readonly MacResult[],
): string[] | undefined {
  if (isRejected)
    return [`${file} pins rejected code. To replace it: npx fleet deploy COMMIT${stackFlag}`];
  const commit = short(target.commit);
  const goOn = `${file} pins ${commit}. To go on: npx fleet deploy ${commit}${stackFlag}`;
  const goBack = `To go back: npx fleet rollback${forFlag(deployId)}${stackFlag}`;
  if (macs.some(({ hasSwitched }) => hasSwitched)) return [goBack];
  return macs.some(({ outcome }) => outcome === "failed") ? [goOn, goBack] : undefined;
}

function afterNewPin(
  deployment: Deployment,
  recap: RunRecap,
  macs: readonly MacResult[],
): string[] {
  const { target, file, limit, hasOtherStacks } = deployment;
  const push = `Commit and push ${file}, or an up from another checkout takes ${short(target.commit)} back.`;
  const confirmation = limit
    ? "an up without a limit"
    : "it is pushed, and their checkout has fetched it";
  return [
    ...adviceForOtherHosts(deployment, recap, macs),
    ...when(hasOtherStacks, "The fleet's other stacks get the commit with their next up."),
    ...(hasNewCommit(deployment) ? [push, ...suspendedUntil(deployment, confirmation)] : []),
  ];
}

/** Returns the command for the hosts that neither run the commit, nor switch to it by themselves. */
function adviceForOtherHosts(
  deployment: Deployment,
  recap: RunRecap,
  macs: readonly MacResult[],
): string[] {
  const { target, stackFlag } = deployment;
  const wait = commandsToWait(deployment, recap);
  if (wait.length > 0) return deployment.waitsNext ? [] : wait;
  // `up` does not ask for a Mac's password.
  if (macs.some(({ outcome }) => outcome === "held"))
    return [`To update the other hosts: npx fleet deploy ${short(target.commit)}${stackFlag}`];
  const { commits = [], members, pendingHosts = [] } = recap;
  const isBehind = commits.some(
    ({ host, commit }) =>
      commit !== target.commit && !members?.[host] && !pendingHosts.includes(host),
  );
  return when(isBehind, `To update the other hosts: ${upCommand(deployment)}`);
}
