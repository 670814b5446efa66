/**
 * Turning `p2p:tailnet` off logs our devices out. This holds such a run while one of them is still needed. Pure.
 * Example: vast-1 reaches the leader only over the tailnet. All hosts are held until it has another path, or is
 * retired.
 * Rules: docs/network/tailnet.md#leaving
 */

import { type FleetPlan } from "../../../../hosts/plan/types";
import { ALLOW_CUT_OFF, CUT_OFF_OVERRIDE, isSet } from "../../../fleet/common/overrides";
import { hold } from "../../../fleet/conditions/hold";
import { holdTask } from "../../../fleet/run/holdTask";
import { type Task } from "../../../fleet/run/task";
import { isLeaving } from "../../../host/join";
import { listed } from "../access/text";
import { reachesWithoutTailnet } from "../otherPaths";
import { WHOLE_HOST } from "./guard";

/**
 * Holds every remaining host if a logout would cut a needed connection. Holding only some is not enough, because the
 * others' new node list would lack the devices' names.
 */
export function guardLogouts(tasks: readonly Task[], plan: FleetPlan): readonly Task[] {
  const stayingInFleet = tasks.filter(({ prepare }) => prepare.spec.state === "present");
  const leavingTailnet = stayingInFleet.filter(
    ({ prepare, facts }) => facts && isLeaving(prepare.spec, facts),
  );
  if (leavingTailnet.length === 0 || isSet(ALLOW_CUT_OFF)) return tasks;
  const cut =
    describeLostSsh(stayingInFleet, leavingTailnet) ??
    describeLostPaths(stayingInFleet, leavingTailnet, plan);
  if (cut === undefined) return tasks;
  const held = hold(WHOLE_HOST, `leaving the tailnet would cut ${cut}. ${CUT_OFF_OVERRIDE}`);
  return tasks.map((task) => (stayingInFleet.includes(task) ? holdTask(task, held) : task));
}

/** Describes the SSH sessions that come from a leaving device, such as a jump host's. */
function describeLostSsh(
  stayingInFleet: readonly Task[],
  leavingTailnet: readonly Task[],
): string | undefined {
  const addresses = leavingTailnet.flatMap(({ facts }) => facts?.tailnet?.addresses ?? []);
  const names = stayingInFleet.flatMap(({ name, facts }) =>
    addresses.includes(facts?.sshSession?.tailnetPeer ?? "") ? name : [],
  );
  return names.length === 0
    ? undefined
    : `the run's SSH to ${listed(names)}. First set another ssh_host there`;
}

/** Describes which hosts would lose their only path to the leader or a voter when either end logs out. */
function describeLostPaths(
  stayingInFleet: readonly Task[],
  leavingTailnet: readonly Task[],
  plan: FleetPlan,
): string | undefined {
  const needsTailnet = (task: Task, name: string): boolean => {
    const host = plan.hosts.get(name);
    if (host?.action !== "deploy" || name === task.name || !task.facts) return false;
    const { paths } = task.facts;
    const { tailscale, direct, cloudflare } = host.addresses;
    if (!paths) return tailscale !== null && (direct ?? cloudflare) === null;
    const peer = { name, facts: stayingInFleet.find((other) => other.name === name)?.facts };
    return Boolean(paths.watched[name]?.up.length) && !reachesWithoutTailnet(task, peer, plan);
  };
  const peers = [plan.coordinator ?? [], plan.voters.declared].flat();
  const cuts = stayingInFleet.flatMap((task) =>
    peers
      .filter(
        (peer) =>
          leavingTailnet.some(({ name }) => name === task.name || name === peer) &&
          needsTailnet(task, peer),
      )
      .map((to) => ({ from: task.name, to })),
  );
  if (cuts.length === 0) return undefined;
  const ends = (end: "from" | "to"): string => listed(cuts.map((cut) => cut[end]));
  return `the last path from ${ends("from")} to ${ends("to")}. With p2p:tailnet on, first add another path, or retire the hosts that need it`;
}
