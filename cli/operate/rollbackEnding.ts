/** Ends a rollback: prints its results, offers the old pin, and says or does what is left. */

import { type Deploys } from "../../components/fleet/deploys/deploys";
import { hostList } from "../../components/shared/hostList";
import { shellWord } from "../../hosts/shellWord";
import { canAsk } from "../confirm";
import { stackFlagOf } from "../stack/flag";
import { type HostSelection, type Reached } from "./hostSelection";
import { offerPin } from "./offerPin";
import { type RollbackOptions } from "./options";
import { exitCodeOf, type HostResult, printReport, type OperationReport } from "./results";
import {
  adviceAfter,
  adviceWithoutMove,
  commitAfter,
  isCommitId,
  type ReleaseMove,
} from "./rollbackPlan";
import { type RollbackPlan } from "./rollbackSwitches";

export interface Ended {
  readonly selection: HostSelection;
  readonly plan: RollbackPlan;
  readonly deploys: Deploys;
  readonly hosts: readonly Reached[];
}

const SHOWN_HOSTS = 6;

export async function endRollback(
  ended: Ended,
  given: OperationReport,
  options: RollbackOptions,
): Promise<void> {
  const { selection, plan, deploys, hosts } = ended;
  const results = given.confirmed ? given.hosts.map(heldIfMissed) : given.hosts;
  const report = { ...given, hosts: results.map((one) => withMove(one, plan.steps)) };
  // The results come before the question.
  if (!options.json) printReport(report, options);
  const hasPlan = report.hosts.some(({ outcome }) => outcome === "planned");
  const isFinal = report.confirmed || !(hasPlan || options.dryRun);
  const moves = movesMade(report, plan.steps);
  const target = isFinal ? targetOf(ended, moves) : undefined;
  const old = plan.rollback ? target : commitAfter([...moves.values()]);
  const written = old === undefined ? undefined : await offerPin(selection, old, options);
  const commit = written?.commit ?? selection.settings.source?.commit ?? null;
  const isOfSettings = plan.rollback && !deploys.changesCode(plan.rollback);
  const hasRequirementsFile = "file" in (selection.settings.requirements ?? {});
  const lacking = isFinal ? [...hostsForRun(plan), ...stranded(report)].sort() : [];
  const mayRun = options.deploy ?? (!options.yes && !options.json && canAsk());
  const runs =
    mayRun && lacking.length > 0 && !isOfSettings && target === commit && !report.interrupted;
  const found = new Map(hosts.map(({ host, facts }) => [host.name, facts]));
  const advice = [
    ...(written?.advice ?? []),
    ...(!report.confirmed && !hasPlan && lacking.length === 0 && found.size > 0
      ? adviceWithoutMove(plan.rollback ? new Map() : found, options)
      : []),
    ...adviceAfter(moves, {
      stack: options.stack,
      commit,
      hasRequirementsFile,
      target,
      isOfSettings,
    }),
    ...(runs ? [] : adviceForRun(lacking, isOfSettings ? undefined : target, options)),
    ...(isFinal ? adviceForRest(ended, report, lacking, options) : []),
  ];
  if (options.json) {
    const deploy = plan.rollback && { from: plan.rollback.from, to: plan.rollback.to };
    const whole = { ...report, deploy, advice: [...report.advice, ...advice] };
    printReport({ ...whole, ...(written && { pinned: written.commit }) }, options);
  } else if (advice.length > 0) process.stdout.write(`\n${advice.join("\n")}\n`);
  if (runs && target) await runFor(lacking, target, report, options);
  if (options.write && old !== undefined && old !== commit) process.exitCode ||= 1;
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

/** Returns the moves that were made, or that follow by themselves or by a Mac's printed command. */
function movesMade(
  { hosts }: OperationReport,
  steps: RollbackPlan["steps"],
): Map<string, ReleaseMove> {
  return new Map(
    hosts.flatMap((one) => {
      const step = steps.get(one.host);
      const isMade = one.outcome === "done" || one.isArmed === true || "command" in one;
      return step?.kind === "return" && isMade ? [[one.host, step.move] as const] : [];
    }),
  );
}

/** Returns the commit to pin after the rollback of a deploy. Within a limit, some host has to go back for that. */
function targetOf(
  { plan, selection }: Ended,
  moves: ReadonlyMap<string, ReleaseMove>,
): string | undefined {
  const { rollback, recorded } = plan;
  if (!rollback || !(recorded ?? (moves.size > 0 || hostsForRun(plan).length > 0)))
    return undefined;
  const { from, to } = rollback;
  const isPinned = selection.settings.source || (from.commit !== null && from.commit !== to.commit);
  return isPinned && isCommitId(to.commit) ? to.commit : undefined;
}

const hostsForRun = ({ steps }: RollbackPlan): string[] =>
  [...steps].flatMap(([name, { kind }]) => (kind === "run" ? name : [])).sort();

const stranded = ({ hosts }: OperationReport): string[] =>
  hosts.flatMap(({ host, needsRun }) => (needsRun ? host : []));

/** @param commit is undefined if the operator has to restore the settings first */
function adviceForRun(
  names: readonly string[],
  commit: string | undefined,
  options: RollbackOptions,
): string[] {
  if (names.length === 0) return [];
  const [who, flag] = [hostList(names, SHOWN_HOSTS), stackFlagOf(options)];
  return commit === undefined
    ? [`To finish the rollback on ${who}, restore the settings and run: npx fleet up${flag}`]
    : [
        `To finish the rollback on ${who}: npx fleet deploy ${commit} --limit ${shellWord(names.join())}${flag}`,
      ];
}

/** Names the commands for hosts that the rollback of a deploy has not finished, or has found on older code. */
function adviceForRest(
  { plan, selection }: Ended,
  { hosts }: OperationReport,
  lacking: readonly string[],
  options: RollbackOptions,
): string[] {
  if (!plan.rollback) return [];
  const rest = hosts.filter((one) => !lacking.includes(one.host));
  const isOnItsWay = (one: HostResult): boolean => one.isArmed === true || "command" in one;
  const open = rest.filter(
    (one) => !isOnItsWay(one) && !["done", "unchanged"].includes(one.outcome),
  );
  const behind = rest.filter(({ host }) => {
    const step = plan.steps.get(host);
    return step && "isBehind" in step && step.isBehind;
  });
  const { limit } = selection.settings;
  const flags =
    (limit.length > 0 ? ` --limit ${shellWord(limit.join())}` : "") + stackFlagOf(options);
  const file = options.file === undefined ? "" : ` --file ${shellWord(options.file)}`;
  const line = (some: readonly HostResult[], words: string, command: string): string[] =>
    some.length === 0
      ? []
      : [`${words} ${hostList(some.map(({ host }) => host).sort(), SHOWN_HOSTS)}: ${command}`];
  return [
    ...line(open, "To try again later on", `npx fleet rollback${flags}${file}`),
    ...line(behind, "To bring that release also to", `npx fleet up${flags}`),
  ];
}

/** Deploys the commit to the hosts that lack it, with a plan and a question of its own unless `--deploy` is given. */
async function runFor(
  names: readonly string[],
  commit: string,
  report: OperationReport,
  { stack, yes, deploy: isAsked }: RollbackOptions,
): Promise<void> {
  const { deployWithResult } = await import("../deploy/run");
  const limit = names.join();
  const approval = isAsked && (yes ? { yes } : { isConfirmed: true });
  const options = { stack, limit, keepsSettings: true, ...approval };
  const { code, updated, hasOtherSettings } = await deployWithResult(commit, options);
  const advice = adviceForRun(names, hasOtherSettings ? undefined : commit, { stack });
  if (code !== 0 && updated === undefined) process.stdout.write(`${advice.join("\n")}\n`);
  const outcomes = report.hosts.map((one): HostResult => {
    if (!names.includes(one.host) || updated === undefined) return one;
    return { ...one, outcome: updated.includes(one.host) ? "done" : "deferred" };
  });
  process.exitCode = code || exitCodeOf({ hosts: outcomes, interrupted: false });
}
