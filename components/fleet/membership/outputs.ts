/** Adapts the stack's outputs to the voters and hosts that really run. */

import { isGone } from "../../../hosts/plan/action";
import { wasDeployed } from "../run/dropped";
import { type CommonOutputs, type RunEnd, type RunStart } from "../run/hooks";
import { type HostOutput, planOutputs, type VoterOutputs } from "../run/outputs";
import { type TaskResult } from "../run/task";
import { isSameList } from "./lease";
import { planWith } from "./tasks";

/**
 * Returns whether this run has activated the wanted release. A deferred host has not failed, but still runs its old
 * one.
 */
export function hasSwitched(result: TaskResult | undefined): boolean {
  return result?.activate.kind === "verdict" && result.activate.verdict.outcome === "ok";
}

/** Adds `deployed` to every host whose state does not imply it. */
export function withDeployed(
  hosts: CommonOutputs["hosts"],
  { plan, previous, partial }: RunStart,
  { tasks, results }: RunEnd,
): CommonOutputs["hosts"] {
  const isDeployed = (name: string, { state }: HostOutput): boolean => {
    if (state === "absent") return false;
    if (isGone(plan.hosts.get(name))) return partial.leavesOut(name);
    if (state === "member" || hasSwitched(results.get(name))) return true;
    const facts = tasks.get(name)?.facts;
    return facts ? facts.release.current !== null : wasDeployed(previous.hosts[name]);
  };
  return Object.fromEntries(
    Object.entries(hosts).map(([name, host]) => [
      name,
      host.state === "healthy" ? host : { ...host, deployed: isDeployed(name, host) },
    ]),
  );
}

/** Returns the `ssh_host` of each of these hosts that has one. A host without an entry keeps its last one. */
export function sshHostsOf(
  { inventory, plan, previous }: RunStart,
  names: readonly string[],
): Record<string, string> {
  return Object.fromEntries(
    names.flatMap((name) => {
      const address = plan.hosts.has(name)
        ? inventory.fleet?.hosts.get(name)?.ssh.host.toLowerCase()
        : previous.sshHosts?.[name];
      return address ? [[name, address]] : [];
    }),
  );
}

/** Returns the outputs that name voters, for the list that the leader still has. */
export function outputsWith(
  voters: readonly string[],
  start: RunStart,
  { p2pDiscovery }: CommonOutputs,
): Partial<CommonOutputs> {
  const last = start.previous.voterOutputs;
  const { entry, ...outputs } =
    last && isSameList(last.voters, voters) ? last : replanned(voters, start);
  return { ...outputs, p2pDiscovery: { ...p2pDiscovery, entry } };
}

/** Plans these outputs again, because after an interrupted run the last ones are older than the leader's list. */
function replanned(list: readonly string[], start: RunStart): VoterOutputs {
  const plan = planWith(start, list);
  const outputs = planOutputs(plan, start.inventory, { nodes: {}, entry: null });
  const { voters, quorum, peers, seeds, nodeConf } = outputs;
  return { voters, quorum, peers, seeds, nodeConf, entry: plan.entry };
}
