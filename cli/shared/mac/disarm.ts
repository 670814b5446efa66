/** Stops the spread of code that a Mac has switched to, and that has then failed the installer's check. */

import { awaitRun, PENDING_HOURS } from "../../../components/features/busy/request";
import { type NodeFolder } from "../../../components/features/selfManaged/packedFolder";
import { factsIn } from "../../../components/fleet/conditions/commandDecision";
import { isStillPending } from "../../../components/host/facts/pending";
import { withSsh } from "../../../components/host/sshConnector";
import { hostList } from "../../../components/shared/hostList";
import { deploysIn } from "../restarts/fleetDeploys";
import { type HostSelection, partition, type Reached, runAgent } from "../restarts/hostSelection";
import { tell } from "../restarts/results";
import { commitIn, doubtsOf } from "./code";
import { surveyAll } from "./turn";

/** Cancels the workers' switches to the folder's commit. They and the voters record that it needs a canary again. */
export async function disarmWorkers(
  selection: HostSelection,
  name: string,
  folder: NodeFolder,
  outputs: object,
): Promise<void> {
  const { plan } = selection;
  const probes = await surveyAll(selection);
  const verdicts = doubtsOf({ folder, outputs, plan, facts: factsIn(probes) }, name);
  const managed = [...plan.hosts.values()].flatMap((host) =>
    host.action === "deploy" && !host.selfManaged && probes.has(host.name) ? host : [],
  );
  const awaitsIt = ({ facts: { pendingSwitch } }: Reached): boolean =>
    isStillPending(pendingSwitch) &&
    !pendingSwitch?.isRollback &&
    pendingSwitch?.commit === commitIn(folder);
  const hosts = partition(managed, probes).reached.filter((one) => awaitsIt(one) || one.host.voter);
  const deploys = deploysIn(selection, probes);
  const staysDrained = (one: Reached) => awaitsIt(one) && deploys.runsWithdrawnCode(one.host.name);
  const requestFor = (one: Reached) =>
    staysDrained(one)
      ? awaitRun(one.host.name, deploys, selection.shardPlan)
      : { action: "cancel", verdicts };
  const results = await withSsh((connector) =>
    Promise.all(
      hosts.map((one) => runAgent(one.host, one.facts, "pending", requestFor(one), connector)),
    ),
  );
  const isDone = results.map((result) => result.kind === "verdict" && result.verdict.ok);
  const say = (done: boolean, words: string, fits = awaitsIt): void => {
    const some = hosts.filter((one, index) => fits(one) && isDone[index] === done);
    const names = some.map(({ host }) => host.name);
    if (names.length > 0) tell(hostList(names, 6), words);
  };
  say(true, "the pending switch to this code is cancelled");
  say(
    true,
    `runs withdrawn code, and claims nothing new for at most ${PENDING_HOURS} hours`,
    staysDrained,
  );
  say(false, "the pending switch to this code could not be cancelled; fleet rollback tries again");
}
