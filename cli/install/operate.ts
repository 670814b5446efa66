/** Runs `fleet install --rollback` and `--restart`. */

import { factsOf } from "../../components/fleet/conditions/commandDecision";
import { commandLine } from "../../components/fleet/next/commandLine";
import { lockedFacts } from "../../components/host/sudoPassword";
import { afterMacRollback } from "../shared/mac/installSteps";
import { restartMac, rollBackMac } from "../shared/mac/rollback";
import { NO_LOGIN } from "../shared/mac/sendFolder";
import { surveyAll } from "../shared/mac/turn";
import { refuseIfOvertaken } from "../shared/restarts/fleetDeploys";
import { HostSelection, partition } from "../shared/restarts/hostSelection";
import { hostSteps, operationOn } from "../shared/restarts/hostSteps";
import { type HostResult } from "../shared/restarts/results";
import { describeMove, moveOf } from "../shared/restarts/rollbackPlan";
import { stepByName } from "../shared/restarts/rollbackSteps";
import { UsageError } from "../shared/terminal/usageError";
import {
  type InstallEnding,
  type InstallOptions,
  refused,
  surroundingsOf,
  withRoot,
} from "./common";

/** Rolls the Mac back, or restarts it. Neither needs a folder, so both work without the stack's state. */
export async function operate(
  name: string,
  options: InstallOptions,
): Promise<InstallEnding | undefined> {
  const selection = HostSelection.open([name], options, ["healthSeconds"]);
  const [host] = selection?.chosen ?? [];
  if (!selection || !host) return undefined;
  const { stack, file, restart } = options;
  const [action, verb, done] = restart
    ? (["restart", "restart", "restarted"] as const)
    : (["rollback", "roll back", "rolled back"] as const);
  if (!host.byInstaller)
    throw new UsageError(
      `${name} does not have p2p_managed: installer`,
      commandLine({ stack, file }, action, name),
    );
  // The other hosts know of the deploys and rollbacks that the Mac has missed.
  const probes = await surveyAll(selection);
  // This command cannot wait for a job, so it is repeated afterwards.
  const again = (_: readonly string[], ...flags: string[]): string =>
    commandLine(
      { stack, file, deployId: options.for },
      "install",
      name,
      `--${action}`,
      ...flags.filter((flag) => flag !== "--wait-for-jobs"),
    );
  const operation = { ...operationOn(selection, probes, options), verb, again };
  const unfinished = (code: number, result: HostResult): InstallEnding => ({
    code,
    verdict: `${name} was not ${done}: ${result.detail}`,
    steps: hostSteps([result], operation),
  });
  const facts = factsOf(probes.get(name)) ?? lockedFacts(probes.get(name));
  if (!facts) {
    const [result] = partition([host], probes).unusable;
    return result && unfinished(NO_LOGIN, result);
  }
  if (restart)
    return withRoot(host, async (asRoot) => {
      const result = await restartMac(selection, { host, facts }, asRoot, options);
      return result.outcome === "done"
        ? { code: 0, verdict: `${name} was restarted.` }
        : unfinished(1, result);
    });
  const around = surroundingsOf(selection, probes, options);
  const { deploys } = around;
  refuseIfOvertaken(deploys, options, true);
  if (options.for !== undefined && deploys.keepsLaterDeploy(name, options.for))
    return refused(name, "it has a later deploy");
  const [move, step] = [moveOf(facts), stepByName(facts, deploys.on(name))];
  if (move && step.kind === "refuse")
    return unfinished(1, { host: name, outcome: "failed", detail: step.why, cause: "no-way-back" });
  return withRoot(host, async (asRoot) => {
    const result = await rollBackMac(selection, { host, facts }, asRoot, options);
    if (result.outcome !== "done") return unfinished(1, result);
    const verdict = `${name} was rolled back${move ? ` ${describeMove(move)}` : ""}.`;
    return { code: 0, verdict, steps: afterMacRollback(name, move, around) };
  });
}
