/**
 * Refuses a rollback if it is unclear which deploy the operator means, because a guess could withdraw a good one.
 * Example: all hosts run B, and the stack pins C, which a canary has rejected. The operator means C, but B would be
 * undone.
 * Rules: components/fleet/deploys/README.md#what-a-rollback-takes-back
 */

import { change } from "../../components/fleet/conditions/step";
import { type Deploys } from "../../components/fleet/deploys/deploys";
import { switchOfRun } from "../../components/fleet/deploys/switchUnderWay";
import { laterCommit } from "../../components/fleet/deploys/trials";
import {
  deploysOfWorkers,
  isRollbackWithoutVoters,
  wasDeployed,
} from "../../components/fleet/deploys/wayBack";
import { commandLine } from "../../components/fleet/next/commandLine";
import { type NextStep } from "../../components/fleet/next/nextStep";
import { asText, renderNext } from "../../components/fleet/next/render";
import { minute } from "../../components/fleet/report/text";
import { type Deploy, isCommitId } from "../../components/host/facts/deploys";
import { wrap } from "../../components/shared/columns";
import { hostList } from "../../components/shared/hostList";
import { deploysIn } from "../shared/restarts/fleetDeploys";
import { type HostSelection, type Probes } from "../shared/restarts/hostSelection";
import { type RollbackOptions } from "../shared/restarts/options";
import { type RollbackPlan } from "../shared/restarts/rollbackSteps";
import { tableWidth } from "../shared/terminal/terminal";
import { UsageError } from "../shared/terminal/usageError";
import { afterSwitches } from "./duringRun";
import { mayPinRejectedCode } from "./lastRun";

const RUN_GOES_ON =
  "A run that is under way goes on. To stop it, press Ctrl-C in its terminal, or cancel its CI job.";
const REMARKS = [RUN_GOES_ON, "If your checkout is out of date, pull first."];

/** @throws UsageError */
export function refuseIfUnclear(
  selection: HostSelection,
  probes: Probes,
  options: RollbackOptions,
): void {
  const deploys = deploysIn(selection, afterSwitches(probes));
  const lastKnown = deploysOfWorkers(deploys, options.for).at(-1) ?? deploys.fleet.last;
  if (options.for !== undefined) {
    if (options.for <= (lastKnown?.id ?? "") || isRollbackWithoutVoters(deploys, options.for))
      return;
    throw new UsageError(
      `no host that answers has the deploy of ${minute(options.for)}; nothing was changed`,
      `to see the deploys: ${commandLine({ stack: options.stack }, "status", "--history")}`,
    );
  }
  const [pin, { commit }] = [selection.settings.source?.commit, deploys.ofMostVoters];
  if (!pin || lastKnown?.action === "rollback" || !isCommitId(commit)) return;
  // A checkout that has not pulled still pins the good deploy, but the voters know of the merge.
  const isBehind = wasDeployed(deploys, pin);
  const later = lastKnown === deploys.fleet.lastOfVoters ? laterCommit(deploys) : undefined;
  if (isBehind && !later) return;
  if (hasCanary(deploysIn(selection, probes))) return;
  const missing = missingHosts(selection, probes, deploys);
  // Without any deploy, there is no good one to withdraw.
  if (!lastKnown && (isBehind || missing.length === 0)) return;
  if (isBehind && later === "rejected" && !mayPinRejectedCode(selection.stack)) return;

  const where = probes.keys().some((name) => deploys.on(name).isRejected(pin))
    ? "which a canary has rejected"
    : missing.length > 0
      ? `which only ${hostList(missing, 6)} may have got, and no answer comes from there`
      : "which is not deployed on any host";
  const width = tableWidth();
  const meant = isBehind ? "that commit, pull; then" : "the pinned commit,";
  const step = choiceOf(meant, commit, lastKnown, selection.settings.limit, options);
  const lines = [
    isBehind
      ? `a later run has prepared a commit that ${later === "rejected" ? "a canary has rejected" : "is not deployed yet"}, and that this checkout does not pin; nothing was changed`
      : `the stack pins ${pin.slice(0, 7)}, ${where}; nothing was changed`,
    ...REMARKS.flatMap((text) => wrap(text, width, "", "")),
    "",
    ...renderNext([step], asText(width)),
  ];
  throw new UsageError(lines.join("\n"));
}

/** The repeat of a rollback is never refused. Its operator may mean a newer pin, though, and is told that it is not stopped. */
export function remarksOnRepeat({ settings }: HostSelection, plan: RollbackPlan): string[] {
  const pin = settings.source?.commit;
  if (!plan.isRepeated || !pin || wasDeployed(plan.deploys, pin)) return [];
  const text = `This only repeats that rollback. The stack pins ${pin.slice(0, 7)}, which is not deployed on any host that answers. ${RUN_GOES_ON}`;
  return wrap(text, tableWidth(), "", "");
}

/** Returns whether a run is trying code on a host that no deploy has brought anywhere yet. */
function hasCanary(deploys: Deploys): boolean {
  return deploys.hostReports.hosts.values().some((facts) => {
    const commit = switchOfRun(facts)?.commit;
    return commit && !wasDeployed(deploys, commit);
  });
}

/** Offers both meanings of the command, each with those of its flags that apply. The one that restarts nothing is first. */
function choiceOf(
  meant: string,
  running: string,
  lastKnown: Deploy | undefined,
  limit: readonly string[],
  options: RollbackOptions,
): NextStep {
  const { stack, file, yes, dryRun, write, deploy, endJobs, json, controller } = options;
  const scope = { stack, file, limit, deployId: lastKnown?.id ?? new Date().toISOString() };
  const given = (flags: Readonly<Record<string, boolean | undefined>>): string[] =>
    Object.keys(flags).filter((flag) => flags[flag]);
  const shared = given({ "--yes": yes, "--dry-run": dryRun });
  const own = [
    ...given({ "--write": write, "--deploy": deploy, "--end-jobs": endJobs, "--json": json }),
    ...(controller === undefined ? [] : ["--controller", controller]),
  ];
  const takeBack = lastKnown && {
    advice: `to take back the last known deploy, of ${minute(lastKnown.id)}, as well`,
    command: commandLine(scope, "rollback", ...shared, ...own),
  };
  const advice = `if you meant ${meant} you need to restore only the pin; the fleet stays on ${running.slice(0, 7)}`;
  const restore = commandLine(scope, "deploy", running, ...shared);
  return { ...change(advice, restore, "code"), or: takeBack ? [takeBack] : [] };
}

/** Returns the hosts that do not answer, and those that have left the inventory since the voters' last run. */
function missingHosts({ plan }: HostSelection, probes: Probes, { hostReports }: Deploys): string[] {
  const silent = [...probes].flatMap(([name, probe]) => ("facts" in probe ? [] : name));
  const listed = hostReports.agreed(({ listedNodes = [] }) => listedNodes);
  // Only a forwarder has a list of nodes.
  const left =
    listed.length > 0
      ? listed.filter((name) => plan.hosts.get(name)?.action !== "deploy")
      : [...plan.hosts.values()].flatMap((one) =>
          one.action === "skip" && one.leaving ? one.name : [],
        );
  return [...silent, ...left];
}
