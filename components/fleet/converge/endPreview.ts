/** Completes a preview's plan with the engine's steps, the inventory's findings and the run's warnings. */

import { undoesRollback } from "../../host/restart";
import { isUpCommand } from "../common/engineCommand";
import { findingRemarks } from "../common/findings";
import { NO_HOST } from "../common/partialRun";
import { type ChangePlan } from "../common/planTypes";
import { type Notice } from "../conditions/notice";
import { commandLine } from "../next/commandLine";
import { makePlan } from "../plan/makePlan";
import { networkEntries, TAILNET_POLICY } from "../plan/networkSteps";
import { awaitsTrust } from "../plan/outlook";
import { stepEntries } from "../plan/steps";
import { withdrawnCodeWarnings } from "../plan/withdrawnCode";
import { announcedChanges, leaveOut, takeWarnings } from "../resources/previewLog";
import { engineCommand, engineLines, stackName } from "../resources/stackRun";
import { type CommonOutputs, type RunStart } from "../run/hooks";
import { readState } from "../state/read";
import { type FleetEnd } from "./endOfRun";

export async function endPreview(
  start: RunStart,
  end: FleetEnd,
  outputs: CommonOutputs,
  notices: readonly Notice[],
): Promise<ChangePlan> {
  const { config, inventory } = start;
  const steps = (await config.scope.plannedSteps?.()) ?? [];
  if (!config.probe)
    leaveOut("the hosts", "p2p:probe is off; fleet diff shows what a commit changes there");
  const announced = announcedChanges();
  const hasPolicy = announced.some(({ name }) => name === TAILNET_POLICY);
  const plan = makePlan(start, end, outputs, [...announced, ...networkEntries(steps, hasPolicy)]);
  const values = plan.entries.flatMap(({ name, text }) => (name ? `${name}: ${text}` : []));
  const stack = stackName();
  const findings = findingRemarks(inventory.findings, config.inventory, {
    keys: readState(config.scope.lastOutputs, "inputs").inputs?.warnings ?? [],
    since: "the last up",
    command: commandLine({ stack }, "check"),
  });
  const { selection } = engineCommand();
  const limit = config.limit.filter((pattern) => pattern !== NO_HOST);
  const withdrawn = await withdrawnCodeWarnings(start, end);
  const undoes = end.tasks
    .values()
    .some(({ activate, facts }) => facts && undoesRollback(activate.spec, facts));
  return {
    ...plan,
    ...findings,
    warnings: [
      ...withdrawn,
      ...findings.warnings,
      ...takeWarnings(end.outcomes, [...plan.coveredNotes, ...values]),
    ],
    run: selection || undoes || withdrawn.length > 0 ? undefined : { stack, limit },
    ofUp: engineLines().some(isUpCommand) ? { confirms: Boolean(config.repair) } : undefined,
    coveredSteps: steps.flatMap(stepEntries).flatMap(({ name }) => name ?? []),
    awaitsTrust: awaitsTrust(end.outcomes, config.policy, notices),
  };
}
