/** Ends a rollback: prints its results, offers the old pin, and says or does what is left. */

import { minute } from "../../components/fleet/report/text";
import { forFlag, isCommitId } from "../../components/host/facts/deploys";
import { hostList } from "../../components/shared/hostList";
import { shellWord } from "../../hosts/shellWord";
import { canAsk } from "../confirm";
import { stackFlagOf } from "../stack/flag";
import { type HostSelection, type Reached } from "./hostSelection";
import { offerPin } from "./offerPin";
import { type RollbackOptions } from "./options";
import { exitCodeOf, type HostResult, type OperationReport, printReport } from "./results";
import {
  adviceAfter,
  adviceWithoutMove,
  commitAfter,
  type ReleaseMove,
  rollbackCommandLine,
} from "./rollbackPlan";
import { type RollbackPlan, takesCodeBack } from "./rollbackSteps";

export interface Ended {
  readonly selection: HostSelection;
  readonly plan: RollbackPlan;
  readonly hosts: readonly Reached[];
}

/** Says how a run gives hosts the release to which the fleet has gone back. */
interface Finish {
  /** This is undefined if the operator has to restore the settings first. */
  readonly commit: string | undefined;
  readonly id: string;
  readonly stack: string | undefined;
}

const SHOWN_HOSTS = 6;

export async function endRollback(
  ended: Ended,
  given: OperationReport,
  options: RollbackOptions,
): Promise<void> {
  const { selection, plan } = ended;
  const results = given.confirmed ? given.hosts.map(heldIfMissed) : given.hosts;
  const report = { ...given, hosts: results.map((one) => withMove(one, plan.steps)) };
  // The results come before the question.
  if (!options.json) printReport(report, options);
  const hasPlan = report.hosts.some(({ outcome }) => outcome === "planned");
  const isFinal = report.confirmed || !(hasPlan || options.dryRun);
  const moves = movesMade(report, plan.steps);

  const target = isFinal ? commitToPin(ended, moves, report.confirmed) : undefined;
  const written = target === undefined ? undefined : await offerPin(selection, target, options);
  const commit = written?.commit ?? selection.settings.source?.commit ?? null;
  const isOfSettings = plan.rollback && !takesCodeBack(plan);
  const finish = { commit: isOfSettings ? undefined : target, id: plan.id, stack: options.stack };

  const lacking = isFinal ? hostsForRun(plan, report) : [];
  const mayRun = options.deploy ?? (!options.yes && !options.json && canAsk());
  const runs = mayRun && lacking.length > 0 && finish.commit === commit && !report.interrupted;
  const hasRequirementsFile = "file" in (selection.settings.requirements ?? {});
  const pin = { stack: options.stack, commit, hasRequirementsFile, target, isOfSettings };
  const isIdle = !report.confirmed && !hasPlan && !written && lacking.length === 0;
  const advice = [
    ...(written?.advice ?? []),
    ...(isIdle ? adviceIfIdle(ended, options) : []),
    ...adviceAfter(moves, pin),
    ...(runs ? [] : adviceForRun("To finish the rollback on", lacking, finish)),
    ...(isFinal ? adviceForRest(ended, report, finish, commit, options) : []),
    ...adviceForVoters(ended, options),
  ];
  if (options.json) {
    const deploy = plan.rollback && { from: plan.rollback.from, to: plan.rollback.to };
    const whole = { ...report, deploy, advice: [...report.advice, ...advice] };
    printReport({ ...whole, ...(written && { pinned: written.commit }) }, options);
  } else if (advice.length > 0) process.stdout.write(`\n${advice.join("\n")}\n`);
  if (runs && commit) await runFor(lacking, { ...finish, commit }, report, options);
  if (options.write && target !== undefined && target !== commit) process.exitCode ||= 1;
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

/** Returns whether the host goes back by itself, or by a Mac's printed command. */
const isOnItsWay = (one: HostResult): boolean => one.isArmed === true || "command" in one;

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

/** Returns the hosts that lack the release, or have failed to go back to it. */
function hostsForRun({ steps }: RollbackPlan, { hosts }: OperationReport): string[] {
  return hosts
    .flatMap(({ host, needsRun }) => (needsRun || steps.get(host)?.kind === "run" ? host : []))
    .sort();
}

function adviceIfIdle({ plan, hosts }: Ended, options: RollbackOptions): string[] {
  const found = plan.rollback ? [] : hosts.map(({ host, facts }) => [host.name, facts] as const);
  return hosts.length > 0 ? adviceWithoutMove(new Map(found), plan.id, options) : [];
}

function adviceForRun(words: string, names: readonly string[], finish: Finish): string[] {
  if (names.length === 0) return [];
  const start = `${words} ${hostList(names, SHOWN_HOSTS)}`;
  if (finish.commit === undefined)
    return [`${start}, restore the settings first, and then apply them with a run.`];
  const flags = `--limit ${shellWord(names.join())}${forFlag(finish.id)}${stackFlagOf(finish)}`;
  return [`${start}: npx fleet deploy ${finish.commit} ${flags}`];
}

/**
 * Names the commands for hosts that the rollback of a deploy has not finished, or has found on an older release.
 * @param pinned the commit that the stack's file has now. A plain run is safe only if that is the rollback's.
 */
function adviceForRest(
  { plan, selection }: Ended,
  report: OperationReport,
  finish: Finish,
  pinned: string | null,
  { stack, file }: RollbackOptions,
): string[] {
  if (!plan.rollback) return [];
  const lacking = hostsForRun(plan, report);
  const namesOf = (fits: (one: HostResult) => boolean | undefined): string[] =>
    report.hosts
      .flatMap((one) => (fits(one) && !lacking.includes(one.host) ? one.host : []))
      .sort();
  const open = namesOf((one) => !isOnItsWay(one) && !["done", "unchanged"].includes(one.outcome));
  const behind = namesOf(({ host }) => {
    const step = plan.steps.get(host);
    return step && "isBehind" in step && step.isBehind;
  });
  const { limit } = selection.settings;
  const line = (words: string, names: readonly string[], command: string): string[] =>
    names.length === 0 ? [] : [`${words} ${hostList(names, SHOWN_HOSTS)}: ${command}`];
  const up = `npx fleet up${limit.length > 0 ? ` --limit ${shellWord(limit.join())}` : ""}`;
  const alsoTo = "To bring that release also to";
  return [
    ...line(
      "To try again later on",
      open,
      rollbackCommandLine([], plan.id, { stack, file, limit }),
    ),
    ...(finish.commit === pinned
      ? line(alsoTo, behind, up + stackFlagOf({ stack }))
      : adviceForRun(alsoTo, behind, finish)),
  ];
}

/** Names the way round the workers whose later deploy has narrowed the rollback. */
function adviceForVoters({ plan }: Ended, { stack, file }: RollbackOptions): string[] {
  const last = plan.deploys.fleet.lastOfVoters;
  if (!plan.rollback?.ofWorkers || last?.action !== "up") return [];
  const command = rollbackCommandLine([], last.id, { stack, file });
  return [`To take back the voters' deploy of ${minute(last.id)}: ${command}`];
}

/** Deploys the commit to the hosts that lack it, with a plan and a question of its own unless `--deploy` is given. */
async function runFor(
  names: readonly string[],
  finish: Finish & { readonly commit: string },
  report: OperationReport,
  { stack, yes, deploy: isAsked }: RollbackOptions,
): Promise<void> {
  const { deployWithResult } = await import("../deploy/run");
  const approval = isAsked && (yes ? { yes } : { isConfirmed: true });
  const options = { stack, limit: names.join(), keepsSettings: true, ...approval };
  const { code, updated, hasOtherSettings } = await deployWithResult(finish.commit, options);
  const rest = hasOtherSettings ? { ...finish, commit: undefined } : finish;
  if (code !== 0 && updated === undefined)
    process.stdout.write(`${adviceForRun("To finish the rollback on", names, rest).join("\n")}\n`);
  const outcomes = report.hosts.map((one): HostResult => {
    if (!names.includes(one.host) || updated === undefined) return one;
    return { ...one, outcome: updated.includes(one.host) ? "done" : "deferred" };
  });
  process.exitCode = code || exitCodeOf({ hosts: outcomes, interrupted: false });
}
