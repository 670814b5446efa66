/** `fleet rollback` takes the fleet's last deploy back, or returns named hosts to their previous release. */

import { trainingOf } from "../../components/host/facts/jobs";
import { shellWord } from "../../hosts/shellWord";
import { lockedMacs, planForMac, withMacsRolledBack } from "../mac/rollback";
import { stackFlagOf } from "../stack/flag";
import { deploysIn, refuseIfOvertaken } from "./fleetDeploys";
import { HostSelection, partition, type Probes, type Reached } from "./hostSelection";
import { type RollbackOptions } from "./options";
import { applyChange, type RestartPlan, surveyWithVoters, WAVE_SETTINGS } from "./restart";
import { type HostResult } from "./results";
import { endRollback } from "./rollbackEnding";
import { describeMove, moveOf } from "./rollbackPlan";
import { refuseIfUnseen } from "./rollbackRefusals";
import { describeRollback, planRollback, type RollbackStep } from "./rollbackSteps";
import { RollbackSwitches, unseenSwitches } from "./rollbackSwitches";

export async function rollback(
  patterns: readonly string[],
  options: RollbackOptions,
): Promise<void> {
  const asCommit = (word: string) =>
    `to go back to a commit: npx fleet deploy ${shellWord(word)}${stackFlagOf(options)}`;
  const selection = HostSelection.open(patterns, options, WAVE_SETTINGS, { otherHint: asCommit });
  if (!selection) return;
  const isNamed = patterns.length > 0;
  // The hosts that are not chosen may be the only ones that know of the last deploy.
  const everyHost = [...selection.shardPlan.hosts.keys()];
  const probes = await surveyWithVoters(selection, { wayBack: true }, everyHost);
  const deploys = deploysIn(selection, probes);
  refuseIfOvertaken(deploys, options, true);
  if (!isNamed) refuseIfUnseen(selection, probes, deploys, options);

  const { macs, reached, unusable } = sortHosts(selection, probes, isNamed);
  const hosts = [...reached, ...macs];
  const pin = selection.settings.source?.commit;
  const plan = planRollback(hosts, deploys, { isNamed, pin, deployId: options.for });
  const heading = describeRollback(plan, isNamed);
  if (heading) process[options.json ? "stderr" : "stdout"].write(`${heading}\n`);

  const switches = new RollbackSwitches(selection, plan, probes);
  const stepOf = ({ host }: Reached): RollbackStep => plan.steps.get(host.name) as RollbackStep;
  const rowOf = (one: Reached): HostResult[] => {
    const step = stepOf(one);
    if (macs.includes(one)) return [planForMac(one, step)];
    return step.kind === "return" ? [] : [switches.rowOf(one, step)];
  };
  const change: RestartPlan = {
    phase: "rollback",
    hosts: reached.filter((one) => stepOf(one).kind === "return"),
    others: [...hosts.flatMap(rowOf), ...unusable],
    deploy: plan.rollback,
    around: switches.around,
    describe: (one) => describe(one, switches.isWorker(one) && !options.endJobs),
  };
  const ofOthers = await applyChange(selection, probes, change, options);
  const report = await withMacsRolledBack(selection, macs, ofOthers, plan, options);
  const notes = unseenSwitches(selection, plan, unusable);
  await endRollback({ selection, probes, plan, hosts, notes }, report, options);
}

/** Sorts the chosen hosts into Macs that need a password, other hosts that answer, and the results of the rest. */
function sortHosts(selection: HostSelection, probes: Probes, isNamed: boolean) {
  const macs = lockedMacs(selection, probes);
  const open = selection.chosen.filter((host) => !macs.some((mac) => mac.host === host));
  const { reached, unusable } = partition(open, probes);
  // A host without any release has not got the bad one either.
  const others = unusable.map((one): HostResult =>
    !isNamed && one.cause === "not-installed" ? { ...one, outcome: "unchanged" } : one,
  );
  return { macs, reached, unusable: others };
}

function describe({ facts }: Reached, canWait: boolean): string {
  const move = moveOf(facts);
  const obstacles = (facts.obstacles ?? []).map(
    ({ text, isCertain }) => `${isCertain ? "will" : "may"} fail: ${text}`,
  );
  const later = canWait && trainingOf(facts).length > 0 ? ", by itself after its job" : "";
  return move ? [describeMove(move) + later, ...obstacles].join("; ") : "";
}
