/**
 * Runs `fleet rollback`: it probes all hosts, chooses the deploy to take back, plans each host's step, asks, and acts.
 * Example: after a deploy from A to B, all hosts return to A. `fleet rollback w1` returns only w1 to its previous
 * release.
 * Rules: components/fleet/deploys/README.md#two-deploys-are-taken-back
 */

import { factsOf } from "../../components/fleet/conditions/commandDecision";
import { type Deploys } from "../../components/fleet/deploys/deploys";
import { commandLine } from "../../components/fleet/next/commandLine";
import { type Deploy } from "../../components/host/facts/deploys";
import { trainingOf } from "../../components/host/facts/jobs";
import { withSsh } from "../../components/host/sshConnector";
import { lockedMacs, planForMac, withMacsRolledBack } from "../shared/mac/rollback";
import { interruptibly } from "../shared/restarts/approval";
import { deploysIn, refuseIfOvertaken } from "../shared/restarts/fleetDeploys";
import {
  HostSelection,
  partition,
  type Probes,
  type Reached,
} from "../shared/restarts/hostSelection";
import { type RollbackOptions } from "../shared/restarts/options";
import { pauseForRollback } from "../shared/restarts/repairPause";
import {
  askForChange,
  makeChange,
  probesAfterQuestion,
  type RestartPlan,
  surveyWithVoters,
  WAVE_SETTINGS,
} from "../shared/restarts/restart";
import {
  type HostResult,
  INTERRUPT_NOTICE,
  type OperationReport,
} from "../shared/restarts/results";
import { describeMove, moveOf } from "../shared/restarts/rollbackPlan";
import {
  describeRollback,
  planRollback,
  type RollbackPlan,
} from "../shared/restarts/rollbackSteps";
import { afterSwitches, describeStop, stopRun, switchingHosts, WAY_BACK } from "./duringRun";
import { endRollback, type StartDeploy } from "./ending";
import { type HostState, stateOf } from "./hostStates";
import { refuseIfUnclear, remarksOnRepeat } from "./refusals";
import { RollbackSwitches } from "./switches";
import { rowOf, unseenSwitches } from "./switchTexts";

/** The heading has the time of the deploy, so another time in a command would look like a mistake. */
const ABOUT_FOR =
  "The time after --for is that of this rollback. It keeps a command from undoing a later deploy.";

export async function rollback(
  patterns: readonly string[],
  options: RollbackOptions,
  runDeploy: StartDeploy,
): Promise<void> {
  const asCommit = (word: string) =>
    `to go back to a commit: ${commandLine({ stack: options.stack }, "deploy", word)}`;
  const selection = HostSelection.open(patterns, options, WAVE_SETTINGS, { otherHint: asCommit });
  if (!selection) return;
  const isNamed = patterns.length > 0;
  // The hosts that are not chosen may be the only ones that know of the last deploy.
  const everyHost = [...selection.shardPlan.hosts.keys()];
  const surveyed = await surveyWithVoters(selection, WAY_BACK, everyHost);
  const probes = afterSwitches(surveyed);
  const deploys = deploysIn(selection, probes);
  refuseIfOvertaken(deploys, options, true);
  if (!isNamed) refuseIfUnclear(selection, surveyed, options);

  const shown = workOf({ selection, probes, deploys, isNamed }, options);
  // Only a rollback of the fleet stops a run.
  const switching = shown.plan.rollback ? switchingHosts(selection, surveyed) : [];
  const stopsRun = switching.length > 0;
  const aboutRun = stopsRun ? describeStop(switching) : remarksOnRepeat(selection, shown.plan);
  const heading = [describeRollback(shown.plan, isNamed) ?? [], aboutRun].flat();
  for (const line of heading) process[options.json ? "stderr" : "stdout"].write(`${line}\n`);

  const unconfirmed = await askForChange(selection, probes, shown.change, options);
  const { work, withoutMacs } = unconfirmed
    ? { work: shown, withoutMacs: unconfirmed }
    : await carryOut(shown, stopsRun, options);
  const { plan, macs, hosts } = work;
  const report = await withMacsRolledBack(selection, macs, withoutMacs, plan, options);
  const notes = notesOn(work, report, options);
  // Stopping a run records the rollback, so only the first plan knows whether it is a repeat.
  const isRetry =
    shown.plan.isRepeated && (options.for !== undefined || selection.settings.limit.length > 0);
  await endRollback(
    { selection, probes: work.probes, plan, hosts, notes, isRetry, runDeploy },
    report,
    options,
  );
}

/** What a rollback is planned from. */
interface Found {
  readonly selection: HostSelection;
  readonly probes: Probes;
  readonly deploys: Deploys;
  readonly isNamed: boolean;
  /** The rollback leaves these hosts alone, because their switches have not ended in time. */
  readonly stillSwitching?: readonly string[];
}

/** A planned rollback. */
interface Work extends Found {
  readonly plan: RollbackPlan;
  /** The chosen hosts that have a step in the plan. */
  readonly hosts: readonly Reached[];
  /** These are the Macs among them that need a password. They go back after the others. */
  readonly macs: readonly Reached[];
  /** The results of the chosen hosts without a step. */
  readonly unusable: readonly HostResult[];
  readonly switches: RollbackSwitches;
  /** Carries the plan out, except on those Macs. */
  readonly change: RestartPlan;
}

interface Attempt {
  /** This differs from the plan that was shown if a run had to be stopped. */
  readonly work: Work;
  readonly withoutMacs: OperationReport;
}

/** Plans the rollback, and the change that carries it out. */
function workOf(found: Found, options: RollbackOptions): Work {
  const { selection, probes, deploys, isNamed } = found;
  const { macs, reached, unusable } = sortHosts(found);
  const hosts = [...reached, ...macs];
  const pin = selection.settings.source?.commit;
  const plan = planRollback(hosts, deploys, { isNamed, pin, deployId: options.for });
  const switches = new RollbackSwitches(selection, plan, probes);
  const state = (one: Reached): HostState => stateOf(one, selection.plan, plan);
  const change: RestartPlan = {
    phase: "rollback",
    hosts: reached.filter((one) => state(one).step.kind === "return"),
    others: [
      ...reached.flatMap((one) => rowOf(state(one), plan) ?? []),
      ...macs.map((mac) => planForMac(mac, state(mac).step)),
      ...unusable,
    ],
    deploy: plan.rollback,
    around: switches.around,
    describe: (one) => describe(state(one), options),
  };
  return { ...found, plan, macs, hosts, unusable, switches, change };
}

/** Pauses repair, stops a run that is under way, and takes the hosts back. */
async function carryOut(
  shown: Work,
  stopsRun: boolean,
  options: RollbackOptions,
): Promise<Attempt> {
  const { selection } = shown;
  const { rollback } = shown.plan;
  // Stopping a run ends with new probes anyway.
  const latest = stopsRun ? undefined : await probesAfterQuestion(selection, shown.probes, options);
  const lacksPause = selection.settings.repair !== null && !(await pauseForRollback(selection));
  return interruptibly(INTERRUPT_NOTICE, async (signal) => {
    const work = stopsRun && rollback ? await afterRun(shown, rollback, options, signal) : shown;
    const report = await makeChange(selection, latest ?? work.probes, work.change, options, signal);
    return { work, withoutMacs: { ...report, ...(lacksPause && { lacksPause }) } };
  });
}

function notesOn(
  { selection, plan, unusable }: Work,
  report: OperationReport,
  { json }: RollbackOptions,
): string[] {
  const isUnfinished = report.hosts.some(
    (one) => !["done", "unchanged"].includes(one.outcome) && !one.isArmed,
  );
  const explainsFor = plan.rollback && report.confirmed && isUnfinished && !json;
  return [...unseenSwitches(selection, plan, unusable), ...(explainsFor ? [ABOUT_FOR] : [])];
}

/** Stops the run that is under way, and plans the approved rollback again for what that run has left. */
async function afterRun(
  shown: Work,
  rollback: Deploy,
  options: RollbackOptions,
  signal: AbortSignal,
): Promise<Work> {
  const { selection, switches, plan } = shown;
  const switching = switchingHosts(selection, shown.probes);
  const othersWait = [...plan.steps].some(
    ([name, { kind }]) => ["return", "run"].includes(kind) && !switching.includes(name),
  );
  const record = () => withSsh((connector) => switches.record(connector));
  const surveyed = await stopRun(selection, shown.probes, { record, othersWait, signal });
  const probes = afterSwitches(surveyed);
  // If the canary has failed meanwhile, its deploy has no record. Choosing anew would then take back the good deploy
  // before it.
  const deploys = deploysIn(selection, probes).after(rollback);
  // A deploy without a record gets its ID only at the end of its switch, and so seems later than the rollback.
  const isRecorded = switching.every(
    (name) => factsOf(shown.probes.get(name))?.release.switching?.deploy,
  );
  const asked = { ...options, for: options.for ?? (isRecorded ? rollback.id : undefined) };
  refuseIfOvertaken(deploys, asked, true);
  const stillSwitching = switchingHosts(selection, surveyed);
  return workOf({ selection, probes, deploys, isNamed: false, stillSwitching }, asked);
}

/** Sorts the chosen hosts into Macs that need a password, other hosts that answer, and the results of the rest. */
function sortHosts({ selection, probes, isNamed, stillSwitching = [] }: Found) {
  const macs = lockedMacs(selection, probes);
  const open = selection.chosen.filter(
    (host) => !macs.some((mac) => mac.host === host) && !stillSwitching.includes(host.name),
  );
  const { reached, unusable } = partition(open, probes);
  // A host without any release has not got the bad one either.
  const others = unusable.map((one): HostResult =>
    !isNamed && one.cause === "not-installed" ? { ...one, outcome: "unchanged" } : one,
  );
  const detail = "it is still switching to the release of another run";
  const held = stillSwitching.map((host): HostResult => ({ host, outcome: "held", detail }));
  return { macs, reached, unusable: [...others, ...held] };
}

function describe({ facts, isWorker }: HostState, { endJobs }: RollbackOptions): string {
  const move = moveOf(facts);
  const obstacles = (facts.obstacles ?? []).map(
    ({ text, isCertain }) => `${isCertain ? "will" : "may"} fail: ${text}`,
  );
  const waitsForJob = isWorker && !endJobs && trainingOf(facts).length > 0;
  const later = waitsForJob ? ", by itself after its job" : "";
  return move ? [describeMove(move) + later, ...obstacles].join("; ") : "";
}
