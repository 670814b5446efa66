/** Installs the Macs whose sudo needs a password, after the run of `fleet deploy` has changed the other hosts. */

import { holdIn } from "../../components/features/selfManaged/heldFolder";
import { CLAIM_HOSTS, isSet, LEAVE_DATA } from "../../components/fleet/common/overrides";
import { commandLine } from "../../components/fleet/next/commandLine";
import { type RunRecap } from "../../components/fleet/report/commits";
import { type Connector } from "../../components/host/connector";
import { whyUnproven } from "../shared/mac/code";
import { disarmWorkers } from "../shared/mac/disarm";
import { type FleetFacts, whyRunHolds } from "../shared/mac/holds";
import { sendFolder } from "../shared/mac/sendFolder";
import { releaseOn, takeTurn, type MacResult } from "../shared/mac/turn";
import { HostSelection } from "../shared/restarts/hostSelection";
import { type OperateOptions } from "../shared/restarts/options";
import { WAVE_SETTINGS } from "../shared/restarts/restart";
import { readFolder } from "../shared/stack/nodeFolder";
import { readOutputs } from "../shared/stack/outputs";
import { UsageError } from "../shared/terminal/usageError";

/**
 * Gives each Mac whose folder is out of date its turn, the leader last.
 * @param limit the run's patterns; none for all hosts
 */
export async function deployToMacs(
  recap: RunRecap,
  limit: readonly string[],
  options: OperateOptions,
  signal: AbortSignal,
): Promise<MacResult[]> {
  const leads = (name: string): number => Number(name === recap.leader?.planned);
  const names = Object.entries(recap.members ?? {})
    .flatMap(([name, { needsPassword, advice }]) => (needsPassword && advice ? name : []))
    .sort((one, other) => leads(one) - leads(other));
  const results: MacResult[] = [];
  for (const host of names) {
    const last = results.find(({ outcome, interrupted }) => outcome === "failed" || interrupted);
    const stop = signal.aborted ? "interrupted" : last && `${last.host} has not finished`;
    const detail = stop ?? whyRunHolds(host, recap, limit);
    try {
      results.push(
        detail ? { host, outcome: "held", detail } : await deployTo(host, recap, options, signal),
      );
    } catch (error) {
      // The other hosts have changed, and the deploy still has to say so.
      if (!(error instanceof UsageError)) throw error;
      results.push({ host, outcome: "held", detail: error.message });
    }
  }
  return results;
}

async function deployTo(
  name: string,
  { members, wanted }: RunRecap,
  options: OperateOptions,
  signal: AbortSignal,
): Promise<MacResult> {
  const selection = HostSelection.open([name], options, [...WAVE_SETTINGS, "rollout"]);
  const [host] = selection?.chosen ?? [];
  if (!selection || !host)
    return { host: name, outcome: "held", detail: "the inventory has errors" };
  const outputs = readOutputs({ stack: options.stack });
  const folder = readFolder(name, { stack: options.stack });
  const known = await releaseOn(host);
  const left = known?.rolledBackFrom;
  // As on any host, a deploy may bring back a proven commit, unless its rollback is newer than this command.
  const isRetry = left && left.commit === wanted && Date.parse(left.at) < performance.timeOrigin;
  const flags = [
    ...(isRetry ? ["--force"] : []),
    ...(selection.settings.rollout.endJobs ? ["--end-jobs"] : []),
    ...(isSet(LEAVE_DATA) ? ["--leave-data"] : []),
    ...(isSet(CLAIM_HOSTS) ? ["--claim-hosts"] : []),
  ];
  const whyHeld = (facts: FleetFacts) =>
    signal.aborted
      ? "interrupted"
      : (whyUnproven(
          { folder, outputs, plan: selection.plan, facts },
          selection.settings.rollout.skipChecks,
        ) ?? holdIn(folder)?.why);
  const act = async (asRoot: Connector): Promise<MacResult> => {
    if (readFolder(name, { stack: options.stack }).digest !== members?.[name]?.folder.digest)
      return { host: name, outcome: "held", detail: "another run has changed its folder" };
    if ((await sendFolder(asRoot, host, folder, flags)) === 0)
      return { host: name, outcome: "done", detail: "installed" };
    const hasSwitched =
      known?.goodCommit !== wanted && (await releaseOn(host))?.goodCommit === wanted;
    if (hasSwitched) await disarmWorkers(selection, name, folder, outputs);
    return {
      host: name,
      outcome: "failed",
      detail: "see the installer's error above",
      hasSwitched,
    };
  };
  const { stack, file } = options;
  const command = commandLine(
    { stack, file },
    "install",
    name,
    "--folder",
    folder.digest,
    ...flags,
  );
  return takeTurn(selection, { host, command, whyHeld, act }, options);
}
