/** Ends a rollback: prints its results, offers the old pin and the run that is left, and prints the next steps. */

import { LIMITED } from "../../components/fleet/conditions/probe";
import { TOPICS } from "../../components/fleet/conditions/step";
import { pinStateOf } from "../../components/fleet/deploys/pinState";
import { commandLine } from "../../components/fleet/next/commandLine";
import { type NextStep } from "../../components/fleet/next/nextStep";
import { isCommitId } from "../../components/host/facts/deploys";
import { keepNewPin } from "../shared/mac/installSteps";
import { type HostSelection, type Probes, type Reached } from "../shared/restarts/hostSelection";
import {
  nameHosts,
  type Operation,
  whereFinished,
  operationOn,
} from "../shared/restarts/hostSteps";
import { type RollbackOptions } from "../shared/restarts/options";
import {
  exitCodeOf,
  hasEnded,
  type HostResult,
  type OperationReport,
  printEnding,
  printReport,
} from "../shared/restarts/results";
import { commitAfter, type ReleaseMove } from "../shared/restarts/rollbackPlan";
import { nameOf, type RollbackPlan, takesCodeBack } from "../shared/restarts/rollbackSteps";
import { canAsk } from "../shared/terminal/confirm";
import { printNext } from "../shared/terminal/printNext";
import {
  adviceForFleet,
  adviceForOpenHosts,
  adviceForRun,
  adviceForVoters,
  adviceWithoutMove,
  type Aftermath,
  asked,
  hostsForRun,
  isOnItsWay,
} from "./advice";
import { offerPin } from "./offerPin";
import { adviceOnSettings } from "./pinAdvice";

/** Deploys a commit to the hosts of a limit, as `fleet deploy` does. */
export type StartDeploy = (
  commit: string,
  options: Pick<RollbackOptions, "stack" | "limit" | "yes"> & {
    readonly isConfirmed?: boolean;
    readonly keepsSettings: boolean;
  },
) => Promise<{
  readonly code: number;
  readonly updated?: readonly string[];
  readonly steps?: readonly NextStep[];
  readonly hasOtherSettings?: boolean;
}>;

export interface Ended {
  readonly selection: HostSelection;
  readonly probes: Probes;
  readonly plan: RollbackPlan;
  readonly hosts: readonly Reached[];
  /** What the operator should know, and can do nothing about now. */
  readonly notes: readonly string[];
  /** True if the command only finishes an earlier rollback. */
  readonly isRetry: boolean;
  readonly runDeploy: StartDeploy;
}

const FINISH = "To finish the rollback on";

export async function endRollback(
  ended: Ended,
  given: OperationReport,
  options: RollbackOptions,
): Promise<void> {
  const { selection, plan, notes, isRetry } = ended;
  const { settings } = selection;
  const results = given.confirmed ? given.hosts.map(heldIfMissed) : given.hosts;
  const report = { ...given, hosts: results.map((one) => withMove(one, plan.steps)) };
  const operation = operationOf(ended, options);
  // The results come before the question.
  if (!options.json) printEnding(verdictOn(plan, report, operation), report, options, notes);
  const isFinal = hasEnded(report, options);
  const moves = movesMade(report, plan.steps);

  // A rollback that is only finished on some hosts leaves a later pin alone.
  const pinned = settings.source?.commit ?? "";
  const keepsPin = isRetry && pinned !== "" && pinStateOf(pinned, plan.deploys) === "new";
  const target = isFinal && !keepsPin ? commitToPin(ended, moves, report.confirmed) : undefined;
  const written = target === undefined ? undefined : await offerPin(selection, target, options);
  const commit = written?.commit ?? settings.source?.commit ?? null;
  const isOfSettings = plan.rollback && !takesCodeBack(plan);
  const toShip = isOfSettings ? undefined : target;
  const after: Aftermath = {
    plan,
    results,
    operation,
    limit: settings.limit,
    commit: toShip,
    isPinned: toShip === commit,
    isPaused: settings.repair !== null && (report.confirmed || written !== undefined),
    lacksPause: report.lacksPause,
  };

  const lacking = isFinal ? hostsForRun(plan, results) : [];
  const mayRun = options.deploy ?? (!options.yes && !options.json && canAsk());
  const runs = mayRun && lacking.length > 0 && after.isPinned && !report.interrupted;
  const hasRequirementsFile = "file" in (settings.requirements ?? {});
  const pin = { stack: options.stack, commit, writtenTo: written?.file, target, isOfSettings };
  const hasPlan = results.some(({ outcome }) => outcome === "planned");
  const isIdle = !report.confirmed && !hasPlan && !written && lacking.length === 0;
  const idle = isIdle && ended.hosts.length > 0 ? [adviceWithoutMove(ended.hosts, after)] : [];
  const keptDeploy = keptByVoters(ended, moves, target);
  const onSettings = keepsPin
    ? asked(keepNewPin(pinned, operation.scope))
    : adviceOnSettings(moves, { ...pin, hasRequirementsFile, keptDeploy });
  const run = runs || keepsPin ? [] : adviceForRun(FINISH, lacking, after);
  const rest = [
    ...(isFinal ? [adviceForOpenHosts(after), ...(keepsPin ? [] : adviceForFleet(after))] : []),
    ...adviceForVoters(after),
  ];
  if (options.json) {
    const entries = [...idle, onSettings, ...run, ...rest].flatMap((one) => one.entries);
    const advice = [...report.advice, ...notes, ...(written?.advice ?? []), ...entries];
    const deploy = plan.rollback && { from: plan.rollback.from, to: plan.rollback.to };
    const whole = { ...report, deploy, advice, ...(written && { pinned: written.commit }) };
    printReport(whole, options);
  } else {
    const ofRun =
      runs && commit ? await runFor(lacking, commit, after, options, ended.runDeploy) : [];
    // A run pins its commit too, but has to wait for other settings.
    const inOrder =
      toShip === undefined ? [onSettings, ...run, ...rest] : [...run, ...rest, onSettings];
    printNext([...ofRun, ...[...idle, ...inOrder].flatMap(({ steps }) => steps)]);
  }
  if (options.write && target !== undefined && target !== commit) process.exitCode ||= 1;
}

function operationOf({ selection, probes, plan }: Ended, options: RollbackOptions): Operation {
  const { stack, file } = options;
  const scope = { stack, file, deployId: plan.id };
  // With the hosts' names, the command would return each to its own previous release, and not finish this rollback.
  const again: Operation["again"] = (hosts, ...flags) =>
    plan.rollback
      ? commandLine({ ...scope, limit: hosts }, "rollback", ...flags)
      : commandLine(scope, "rollback", ...hosts, ...flags);
  return { ...operationOn(selection, probes, options), verb: "roll back", again };
}

function verdictOn(
  { rollback, deploys }: RollbackPlan,
  { confirmed, interrupted, hosts }: OperationReport,
  { leader }: Operation,
): string {
  if (!confirmed) return "Nothing was rolled back.";
  const way = rollback && deploys.fleet.changesCode(rollback) ? ` to ${nameOf(rollback.to)}` : "";
  const state = interrupted ? "was interrupted. It is finished" : "is finished";
  const armed = hosts.flatMap(({ host, isArmed }) => (isArmed ? host : [])).sort();
  const follow =
    armed.length === 1
      ? "follows by itself after its job"
      : "follow by themselves after their jobs";
  const rest = armed.length > 0 ? ` ${nameHosts(armed, leader)} ${follow}.` : "";
  return `The rollback${way} ${state} on ${whereFinished(hosts, leader)}.${rest}`;
}

/** The probe after the question may find a host without its switch, or not at all. */
function heldIfMissed(result: HostResult): HostResult {
  const detail = "it has changed since the plan, or no longer answers";
  return result.outcome === "planned" ? { ...result, outcome: "held", detail } : result;
}

function withMove(result: HostResult, steps: RollbackPlan["steps"]) {
  const step = steps.get(result.host);
  const move = step?.kind === "return" ? step.move : undefined;
  return { ...result, from: move?.from ?? null, to: move?.to ?? null };
}

/** Returns the moves that were made, or are on their way. */
function movesMade(
  { hosts }: OperationReport,
  steps: RollbackPlan["steps"],
): Map<string, ReleaseMove> {
  return new Map(
    hosts.flatMap((one) => {
      const step = steps.get(one.host);
      const isMade = one.outcome === "done" || isOnItsWay(one);
      return step?.kind === "return" && isMade ? [[one.host, step.move] as const] : [];
    }),
  );
}

/** Returns the ID of the voters' deploy if only named workers have gone back from it. */
function keptByVoters(
  { plan, selection }: Ended,
  moves: ReadonlyMap<string, ReleaseMove>,
  target: string | undefined,
): string | undefined {
  const { fleet, ofMostVoters } = plan.deploys;
  const hasVoter = selection.plan.voters.declared.some((name) => moves.has(name));
  const isKept =
    !plan.rollback && !hasVoter && !fleet.isSameCode(ofMostVoters.commit, target ?? null);
  return isKept ? fleet.lastOfVoters?.id : undefined;
}

/** Returns the commit that the voters name as the way back, if this rollback is a reason to pin it. */
function commitToPin(
  { plan, selection }: Ended,
  moves: ReadonlyMap<string, ReleaseMove>,
  isConfirmed: boolean,
): string | undefined {
  const { rollback, target, deploys, isRepeated } = plan;
  const { source, limit } = selection.settings;
  if (!isCommitId(target?.commit)) return undefined;
  if (!rollback) {
    const reached = commitAfter([...moves.values()]);
    return reached && deploys.fleet.isSameCode(reached, target.commit) ? target.commit : undefined;
  }
  // A limit may leave out every host that has the deploy.
  const hasBegun = isConfirmed || isRepeated || limit.length === 0;
  return hasBegun && (source || takesCodeBack(plan)) ? target.commit : undefined;
}

/**
 * Deploys the commit to the hosts that lack it, with a plan and a question of its own unless `--deploy` is given.
 * @returns the steps that are left on those hosts
 */
async function runFor(
  names: readonly string[],
  commit: string,
  after: Aftermath,
  { stack, yes, deploy: isAsked }: RollbackOptions,
  runDeploy: StartDeploy,
): Promise<readonly NextStep[]> {
  const approval = isAsked && (yes ? { yes } : { isConfirmed: true });
  const options = { stack, limit: names.join(), keepsSettings: true, ...approval };
  const { code, updated, steps = [], hasOtherSettings } = await runDeploy(commit, options);
  const outcomes = after.results.map((one): HostResult => {
    if (!names.includes(one.host) || updated === undefined) return one;
    return { ...one, outcome: updated.includes(one.host) ? "done" : "deferred" };
  });
  process.exitCode = code || exitCodeOf({ hosts: outcomes, interrupted: false });
  // The rollback has its own steps for the other hosts, and for repair.
  const own = steps.filter(({ topic }) => topic !== LIMITED.code && topic !== TOPICS.repair);
  if (code === 0 || updated !== undefined || steps.length > 0) return own;
  const rest = hasOtherSettings ? { ...after, commit: undefined } : after;
  return adviceForRun(FINISH, names, rest).flatMap((one) => one.steps);
}
