/**
 * Holds back policy and device changes that would cut the run's SSH connections, or the last path between two nodes. It
 * first holds the devices at the ends of each cut, and the policy only if a cut remains. Pure.
 * Example: with the fleet's tags, the jump host could no longer reach gpu-1's SSH. It keeps its login, and the policy
 * is written.
 * Rules: components/features/tailnet/README.md#who-reaches-whom
 */

import { ALLOW_CUT_OFF, CUT_OFF_OVERRIDE, isSet } from "../../../fleet/common/overrides";
import { condition } from "../../../fleet/conditions/catalogue";
import { hold } from "../../../fleet/conditions/hold";
import { fixThenUp } from "../../../fleet/conditions/step";
import { holdTask } from "../../../fleet/run/holdTask";
import { type RunStart } from "../../../fleet/run/hooks";
import { keepRunningWork } from "../../../fleet/run/runningWork";
import { type Task } from "../../../fleet/run/task";
import { withoutCutOff } from "../../../fleet/takeover/cutOff";
import { findCuts, holdCuttingDevices } from "../access/cutOff";
import { type TailnetChange } from "../access/losses";
import { type TailnetPolicy } from "../access/policy";
import { type Peer } from "../access/selectors";
import { cutsText, listed } from "../access/text";
import { type HostDevices } from "../hostDevices";
import { lastPaths, movingNodes, sshConnections, type TailnetTopology } from "./connections";
import { isJoining } from "./joins";

export const TAILNET_CUT_OFF = condition({
  code: "tailnet-cut-off",
  light: "red",
  scope: "join",
  text: "A change to the tailnet may cut the run's SSH, or the last path between two nodes.",
  remedy: "keep that connection as the reason says, or use --allow-cut-off",
  step: ({ hosts }) => ({
    ...fixThenUp(
      "Keep the tailnet connection that the change would cut, in the way that is described above",
    ),
    or: [
      {
        advice: "accept that it is lost",
        up: { ...(hosts.length > 0 && { limit: hosts }), variables: [ALLOW_CUT_OFF] },
      },
    ],
  }),
});

export const WHOLE_HOST = { ...TAILNET_CUT_OFF, scope: "host" } as const;

export interface GuardedChange {
  readonly tasks: readonly Task[];
  /** This is the change without what is held back. */
  readonly change: TailnetChange;
  /**
   * Says why the policy is not written. `waits` is true if it only waits for hosts that are held for another reason.
   */
  readonly policyHold?: { readonly why: string; readonly waits: boolean };
}

/** Returns the devices that the tasks would give other tags or another name, as they would be. */
function changedDevices(tasks: readonly Task[], hosts: HostDevices): Map<string, Peer> {
  return new Map(
    tasks.flatMap((task) => {
      const { name, join, facts } = task;
      const peer = hosts.get(name)?.peer;
      // A device that is logged out has no connection to lose.
      if (!peer || join?.decision.kind !== "needed" || !facts?.tailnet?.addresses.length) return [];
      const { tags, hostname, keepsName } = join.spec;
      const isRenamed = !keepsName && facts.tailnet.hostname !== hostname;
      const dnsName = isRenamed ? peer.dnsName?.replace(/^[^.]*/, hostname) : peer.dnsName;
      return [[name, { ...peer, dnsName, tags: isJoining(task) ? tags : peer.tags }] as const];
    }),
  );
}

interface Policies {
  readonly before: TailnetPolicy;
  /** This is the same object as `before` if the run writes no policy. */
  readonly after: TailnetPolicy;
  /** Is true if the run has a new policy, but has held it for another reason already. @default false */
  readonly isHeld?: boolean;
}

/** Returns the tasks and the change that are safe to apply. */
export function guardChange(
  tasks: readonly Task[],
  { before, after, isHeld = false }: Policies,
  topology: TailnetTopology,
  start: RunStart,
): GuardedChange {
  // The takeover and the rollout will hold some hosts later in the run, so those holds are predicted here.
  const predictedTasks = keepRunningWork(withoutCutOff(tasks, start), start.config.rollout);
  const wanted = { before, after, changed: changedDevices(predictedTasks, topology.hosts) };
  if (isSet(ALLOW_CUT_OFF)) return { tasks, change: wanted };
  const connections = [...sshConnections(tasks, topology), ...lastPaths(predictedTasks, topology)];
  const { change, held, remaining: remainingCuts } = holdCuttingDevices(wanted, connections);
  // Holding devices is enough if no cut remains. It is also all that can be done if there is no new policy to hold.
  if (remainingCuts.length === 0 || (after === before && !isHeld)) {
    const guarded = tasks.map((task) => {
      const cuts = held.get(task.name);
      return cuts
        ? holdTask(task, hold(TAILNET_CUT_OFF, `changing its tailnet device ${cutsText(cuts)}`))
        : task;
    });
    return { tasks: guarded, change };
  }

  const moving = movingNodes(predictedTasks, topology);
  // If the policy would only close the old ports of nodes that change later, as after their training, it merely waits
  // for them, and the run is not red.
  const waits = remainingCuts.every(
    ({ to, login }) => login === undefined && moving.later.includes(to.name),
  );
  const why = waits
    ? `the tailnet's policy keeps its ports until ${listed(moving.later)} can change too. ${CUT_OFF_OVERRIDE}`
    : `the tailnet's new policy is not written, because it ${cutsText(remainingCuts)}`;
  // Nodes must not move to a port that only the new policy opens.
  const unchanged = { before, after: before, changed: new Map() };
  const stranded = findCuts(unchanged, connections).length > 0 ? moving.now : [];
  const closedPortHold = hold(
    WHOLE_HOST,
    "the tailnet's policy does not open its new port yet",
    waits ? "deferred" : "held",
  );
  const tasksUnderOldPolicy = tasks.map((task) =>
    stranded.includes(task.name) ? holdTask(task, closedPortHold) : task,
  );
  return {
    ...guardChange(tasksUnderOldPolicy, unchanged, topology, start),
    ...(!isHeld && { policyHold: { why, waits } }),
  };
}
