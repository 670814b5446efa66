/** Runs `fleet install`. */

import { holdIn, withHold } from "../../components/features/selfManaged/heldFolder";
import { type NodeFolder } from "../../components/features/selfManaged/packedFolder";
import { factsIn, factsOf } from "../../components/fleet/conditions/commandDecision";
import { look, change, byHand } from "../../components/fleet/conditions/step";
import { trialOn } from "../../components/fleet/deploys/trials";
import { commandLine } from "../../components/fleet/next/commandLine";
import { type NextStep } from "../../components/fleet/next/nextStep";
import { shortCommit } from "../../components/fleet/run/versions";
import { readState } from "../../components/fleet/state/read";
import { type Connector } from "../../components/host/connector";
import { lockedFacts } from "../../components/host/sudoPassword";
import { wrap } from "../../components/shared/columns";
import { hostList } from "../../components/shared/hostList";
import { singleLine } from "../../components/shared/untrusted";
import { wordedFor } from "../shared/health/alike";
import { commitIn, hostsLeftBehind, lacksTrial, whyTakenBack } from "../shared/mac/code";
import { disarmWorkers } from "../shared/mac/disarm";
import { whyStillLeads } from "../shared/mac/holds";
import { replaceFolder, tryFirst, updateOthers } from "../shared/mac/installSteps";
import { holdFor } from "../shared/mac/keep";
import { NO_LOGIN, sendFolder } from "../shared/mac/sendFolder";
import { releaseOn, surveyAll } from "../shared/mac/turn";
import { findTarget, type Target } from "../shared/remote/target";
import { HostSelection, partition } from "../shared/restarts/hostSelection";
import { hostSteps, operationOn } from "../shared/restarts/hostSteps";
import { readFolder } from "../shared/stack/nodeFolder";
import { readOutputs } from "../shared/stack/outputs";
import { canAsk, confirm } from "../shared/terminal/confirm";
import { printNext } from "../shared/terminal/printNext";
import { tableWidth } from "../shared/terminal/terminal";
import {
  type InstallEnding,
  type InstallOptions,
  refused,
  surroundingsOf,
  withRoot,
} from "./common";
import { operate } from "./operate";

/** Returns the exit code. */
export async function install(name: string, options: InstallOptions): Promise<number> {
  const target = findTarget(name, options);
  const ending =
    target &&
    (await (options.rollback || options.restart ? operate(name, options) : send(target, options)));
  if (!ending) return 1;
  const { code, verdict, note, steps = [] } = ending;
  const stream = code === 0 ? process.stdout : process.stderr;
  for (const text of [verdict, ...(note ? [`Note: ${note}`] : [])])
    stream.write(`${wrap(singleLine(text), tableWidth(), "", "  ").join("\n")}\n`);
  printNext(steps, stream);
  return code;
}

const UNTRIED = "no canary has tried the code yet";

const kept = (name: string): string =>
  `${name} has the present leader, voters, nodes and secrets, on the code that it ran before.`;

/** Runs the installer with the stack's folder, unless the fleet knows something against its code. */
async function send(target: Target, options: InstallOptions): Promise<InstallEnding> {
  const [{ name }, { stack, file, check, uninstall, force }] = [target, options];
  const outputs = readOutputs({ stack });
  const folder = readFolder(name, { stack });
  const isOverruled = force && options.folder === undefined;
  const selection =
    check || uninstall || isOverruled ? undefined : HostSelection.open([name], options);
  const run = (sent = folder, given = options) =>
    withRoot(target, (asRoot) => runWith(asRoot, target, sent, given));
  const isOutdated = (options.folder ?? folder.digest) !== folder.digest;
  const outdated = (step: NextStep) => refused(name, "the stack has another folder by now", step);
  const again = commandLine({ stack, file }, "install", name, ...(check ? ["--check"] : []));
  const withNewFolder = change("To use that folder", again, "code");
  if (!selection) return isOutdated ? outdated(withNewFolder) : run();

  const probes = await surveyAll(selection);
  const around = surroundingsOf(selection, probes, options);
  const evidence = { folder, outputs, plan: selection.plan, facts: factsIn(probes) };
  const [commit, why] = [commitIn(folder), whyTakenBack(evidence)];
  const probe = probes.get(name);
  const before = factsOf(probe) ?? lockedFacts(probe);
  const isUntried = lacksTrial(evidence, name, around.deploys);
  const doubt = why ?? (isUntried ? UNTRIED : undefined);
  const hasRelease = !!before?.release.current;
  const hold = hasRelease ? holdFor(name, evidence, selection.plan, doubt) : undefined;
  if (why !== undefined && (!hold || isOutdated)) {
    const step = replaceFolder(name, commit, around);
    return isOutdated ? outdated(step) : refused(name, why, step);
  }
  const isOfOthers = commit !== null && around.pinned !== undefined && commit !== around.pinned;
  if (isOutdated && isOfOthers) {
    const advice = `That folder has commit ${shortCommit(commit)}, which this checkout does not pin, and which may be a trial. Pull, and then see what ${name} needs`;
    return outdated(look(advice, commandLine({ stack, file }, "why", name), "code"));
  }
  if (probe?.class === "unreachable" || probe?.class === "untrusted") {
    const repeat = commandLine({ stack, file }, "install", name, "--folder", folder.digest);
    const operation = {
      ...operationOn(selection, probes, options),
      verb: "install",
      again: () => repeat,
    };
    const steps = hostSteps(partition(selection.chosen, probes).unusable, operation);
    return { code: NO_LOGIN, verdict: `Nothing was changed on ${name}: ${probe.reason}`, steps };
  }
  const { recap } = readState(outputs, "recap");
  const leading = recap && !options.leaveData ? whyStillLeads(name, recap) : undefined;
  if (leading !== undefined) {
    const command = commandLine({ stack }, "up");
    const advice = "To finish the move of the leader first";
    return refused(name, leading, { advice, command, effect: "changes", urgency: "leader" });
  }
  const trial = isUntried && !hold ? tryFirst(commit, around) : undefined;
  if (isOutdated) return outdated(trial ?? withNewFolder);
  if (hold) return run(withHold(folder, hold), { ...options, force: false });
  if (trial && !(await acceptsUntried(name, commit))) return refused(name, UNTRIED, trial);

  const ending = await run(withHold(folder, undefined));
  const [mac] = selection.chosen;
  // The installer keeps the release by itself if the folder would undo the Mac's own rollback.
  const mayHaveKept =
    ending.code === 0 &&
    mac &&
    commit !== null &&
    commit === before?.release.rolledBackFrom?.commit;
  if (mayHaveKept && (await releaseOn(mac))?.rolledBackFrom)
    return { code: 0, verdict: kept(name) };
  if (ending.code === 0) {
    const behind = hostsLeftBehind(evidence).filter(
      (one) => one !== name && !trialOn(around.deploys, one, around.pinned),
    );
    if (behind.length === 0) return ending;
    const note = `${hostList(behind, 6)}: ${wordedFor(behind, "runs other code")}, and will not switch by itself.`;
    return { ...ending, note, steps: trial ? [trial] : updateOthers(behind, commit, around) };
  }
  const mayHaveSwitched = ending.code === 1 && mac && before?.release.goodCommit !== commit;
  if (!mayHaveSwitched || (await releaseOn(mac))?.goodCommit !== commit) return ending;
  await disarmWorkers(selection, name, folder, outputs);
  const scope = { stack, file, deployId: around.deploys.fleet.lastOfVoters?.id };
  // Without a trial, only the Mac has the code, and the fleet's last deploy is not at fault.
  const command = trial
    ? commandLine({ stack, file }, "install", name, "--rollback")
    : commandLine(scope, "rollback");
  return {
    code: ending.code,
    verdict: `${name} runs the new code, but has failed the installer's check; see the error above.`,
    steps: [change("To go back", command, "fleet")],
  };
}

/** A script cannot answer, and has always been allowed to do this. */
async function acceptsUntried(name: string, commit: string | null): Promise<boolean> {
  const code = commit === null ? "the code" : `commit ${shortCommit(commit)}`;
  const warning = `no canary has tried ${code} yet. If it is bad, ${name} is the first host to find out`;
  process.stderr.write(`warning: ${warning}\n`);
  return !canAsk() || confirm(`Install it on ${name} anyway?`);
}

async function runWith(
  asRoot: Connector,
  target: Target,
  folder: NodeFolder,
  options: InstallOptions,
): Promise<InstallEnding> {
  const [{ name }, { stack, file, check, uninstall, force, endJobs, allowDowngrade }] = [
    target,
    options,
  ];
  const given = {
    check,
    uninstall,
    force,
    "end-jobs": endJobs,
    "allow-downgrade": allowDowngrade,
    "claim-hosts": options.claimHosts,
    "leave-data": options.leaveData,
  };
  const flags = Object.entries(given).flatMap(([flag, isSet]) => (isSet ? [`--${flag}`] : []));
  const code = await sendFolder(asRoot, target, folder, flags);
  const what = check ? "check" : uninstall ? "uninstall" : "installation";
  const commit = check || uninstall ? null : commitIn(folder);
  const done =
    commit === null
      ? `The ${what} of ${name} has succeeded.`
      : `${name} runs commit ${shortCommit(commit)} now.`;
  const isHeld = !check && !uninstall && !force && holdIn(folder) !== undefined;
  if (code === 0) return { code, verdict: isHeld ? kept(name) : done };
  const verdict = `The ${what} of ${name} has not finished; see the error above.`;
  if (code === NO_LOGIN) {
    const command = commandLine({ stack, file }, "why", name);
    const advice = `To see why ${name} does not answer`;
    return { code, verdict, steps: [look(advice, command, "absent")] };
  }
  const digest = options.folder === undefined ? [] : ["--folder", options.folder];
  const command = commandLine({ stack, file }, "install", name, ...digest, ...flags);
  const advice = "Do what the installer's error says, and then try again";
  return { code, verdict, steps: [byHand(advice, command)] };
}
