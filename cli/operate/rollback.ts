/** `fleet rollback` takes the fleet's last deploy back, or returns named hosts to their previous release. */

import { type Deploys } from "../../components/fleet/deploys/deploys";
import { operatorName } from "../../components/fleet/operator";
import { hostList } from "../../components/shared/hostList";
import { trainingOf } from "../../components/host/facts/jobs";
import { lockedMacs, planForMac, withMacsRolledBack } from "../mac/rollback";
import { stackFlagOf } from "../stack/flag";
import { UsageError } from "../usageError";
import { deploysIn } from "./fleetDeploys";
import {
  HostSelection,
  NOT_INSTALLED,
  partition,
  type Probes,
  type Reached,
} from "./hostSelection";
import { type RollbackOptions } from "./options";
import { applyChange, type RestartPlan, surveyWithVoters, WAVE_SETTINGS } from "./restart";
import { type HostResult } from "./results";
import { endRollback } from "./rollbackEnding";
import { describeMove, isCommitId, moveOf } from "./rollbackPlan";
import {
  describeRollback,
  type RollbackStep,
  stepByName,
  stepInRollback,
  stepWithoutDeploy,
} from "./rollbackSteps";
import { type RollbackPlan, RollbackSwitches, unseenSwitches } from "./rollbackSwitches";

export async function rollback(
  patterns: readonly string[],
  options: RollbackOptions,
): Promise<void> {
  const selection = HostSelection.open(patterns, options, WAVE_SETTINGS);
  if (!selection) return;
  const isNamed = patterns.length > 0;
  // Hosts outside a limit may be the only ones that know of the last deploy.
  const asked = isNamed ? undefined : [...selection.shardPlan.hosts.keys()];
  const probes = await surveyWithVoters(selection, { wayBack: true }, asked);
  const { macs, reached, unusable } = sortHosts(selection, probes, isNamed);
  const { deploys, ...plan } = planRollback(selection, probes, [...reached, ...macs], isNamed);
  if (plan.rollback) refuseIfLastIsUnseen(selection, deploys, unusable, options);
  if (plan.rollback)
    process[options.json ? "stderr" : "stdout"].write(
      `${describeRollback(plan.rollback, deploys)}\n`,
    );

  const switches = new RollbackSwitches(selection, plan);
  const stepOf = ({ host }: Reached): RollbackStep => plan.steps.get(host.name) as RollbackStep;
  const rowOf = (one: Reached): HostResult[] => {
    const step = stepOf(one);
    if (macs.includes(one)) return [planForMac(one, step)];
    return step.kind === "return" ? [] : [switches.rowOf(one, step)];
  };
  const change: RestartPlan = {
    phase: "rollback",
    hosts: reached.filter((one) => stepOf(one).kind === "return"),
    others: [...[...reached, ...macs].flatMap(rowOf), ...unusable],
    deploy: plan.recorded,
    around: switches.around,
    describe: (one) => describe(one, switches.isWorker(one) && !options.endJobs),
  };
  const ofOthers = await applyChange(selection, probes, change, options);
  const report = await withMacsRolledBack(selection, macs, ofOthers, plan.recorded, options);
  const advice = [...report.advice, ...unseenSwitches(selection, reached, unusable)];
  const hosts = [...reached, ...macs];
  await endRollback({ selection, plan, deploys, hosts }, { ...report, advice }, options);
}

/** Sorts the chosen hosts into Macs that need a password, other hosts that answer, and the results of the rest. */
function sortHosts(selection: HostSelection, probes: Probes, isNamed: boolean) {
  const macs = lockedMacs(selection, probes);
  const open = selection.chosen.filter((host) => !macs.some((mac) => mac.host === host));
  const { reached, unusable } = partition(open, probes);
  // A host without any release has not got the bad one either.
  const others = unusable.map((one): HostResult =>
    !isNamed && one.detail === NOT_INSTALLED ? { ...one, outcome: "unchanged" } : one,
  );
  return { macs, reached, unusable: others };
}

function planRollback(
  selection: HostSelection,
  probes: Probes,
  hosts: readonly Reached[],
  isNamed: boolean,
) {
  const deploys = deploysIn(selection, probes);
  const rollback = isNamed ? undefined : deploys.rollback(new Date().toISOString(), operatorName());
  const stepOf = ({ host, facts }: Reached): RollbackStep => {
    if (isNamed) return stepByName(facts, deploys);
    return rollback
      ? stepInRollback(host.name, facts, deploys, rollback)
      : stepWithoutDeploy(facts);
  };
  const isOfFleet = selection.settings.limit.length === 0 || rollback === deploys.last;
  const plan: RollbackPlan = {
    isNamed,
    rollback,
    recorded: isOfFleet ? rollback : undefined,
    steps: new Map(hosts.map((one) => [one.host.name, stepOf(one)])),
  };
  return { ...plan, deploys };
}

/**
 * A deploy with a limit may be known only to hosts that do not answer. The others would then lose the deploy before it.
 * @throws UsageError
 */
function refuseIfLastIsUnseen(
  { settings }: HostSelection,
  deploys: Deploys,
  unusable: readonly HostResult[],
  options: RollbackOptions,
): void {
  const [pin, { last }] = [settings.source?.commit, deploys];
  const silent = unusable.flatMap(({ host, outcome }) => (outcome === "unreachable" ? host : []));
  if (!pin || last?.action !== "up" || !isCommitId(last.to.commit) || silent.length === 0) return;
  if (deploys.knows(pin)) return;
  throw new UsageError(
    `the stack pins ${pin.slice(0, 7)}, which only ${hostList(silent, 6)} may have got, and no answer comes from there; nothing was changed`,
    `if your checkout is out of date, pull first; to take that commit back: npx fleet deploy ${last.to.commit}${stackFlagOf(options)}`,
  );
}

function describe({ facts }: Reached, canWait: boolean): string {
  const move = moveOf(facts);
  const obstacles = (facts.obstacles ?? []).map(
    ({ text, isCertain }) => `${isCertain ? "will" : "may"} fail: ${text}`,
  );
  const later = canWait && trainingOf(facts).length > 0 ? ", by itself after its job" : "";
  return move ? [describeMove(move) + later, ...obstacles].join("; ") : "";
}
