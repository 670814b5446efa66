/** Joins every host to a tailnet. */

import { isGone } from "../../../hosts/plan/action";
import { planFleet } from "../../../hosts/plan/planFleet";
import { type DeployHostPlan, type FleetPlan } from "../../../hosts/plan/types";
import { type Notice } from "../../fleet/conditions/notice";
import { isChangeHeld, membershipFeature } from "../../fleet/membership/feature";
import { stackName } from "../../fleet/resources/stackRun";
import { type GoalOptions } from "../../fleet/run/goals";
import { type Feature, type FeatureRun, type RunEnd, type RunStart } from "../../fleet/run/hooks";
import { type DeviceOutput } from "../../fleet/run/outputs";
import { type PreviousRun } from "../../fleet/run/previousRun";
import { type Task } from "../../fleet/run/task";
import { planOptionsOf } from "../../fleet/settings/planOptions";
import { type DeviceRecord } from "../../fleet/state/tailnet";
import { isLeaving } from "../../host/join";
import { revocationsIn } from "../identity/resources/revoked";
import { ownMode, withNetworking, withOwnTailscaled } from "./networking";
import { settleDevices } from "./resources/devices";
import { TailnetRun } from "./resources/run";
import { POLICY_RESOURCE } from "./resources/tailnet";
import { deviceAddresses, deviceOutput, withDevices } from "./run/deviceOutputs";
import { guardLogouts } from "./run/logouts";
import { nodeKeyNotices } from "./run/nodeKeys";
import { tailscaledNotices, teamDeviceNotices } from "./run/notices";
import { deviceTagsOf } from "./run/policy";
import { hostsDialledOverTailnet } from "./sshHosts";

export const tailnetFeature: Feature = async (start, before = []) => {
  const { config, previous, partial } = start;
  if (!config.tailnet) return withoutTailnet(start);
  const tailnet = await beginTailnet(start, config.tailnet);
  let records: readonly DeviceRecord[] = [];
  const notices: Notice[] = [];
  return {
    async finish(end) {
      // A retired host that is clean may still have devices: the team's, or one of an earlier disk. When the whole
      // fleet is removed, the devices of terminated machines go too.
      const mayStillRun = (name: string): boolean => {
        const host = start.plan.hosts.get(name);
        return host?.action === "skip" && (host.leaving || config.state === "absent");
      };
      const revocationOf = revocationsIn(start, before, { ...end, mayStillRun });
      const settled = await settleDevices(start, end, tailnet.survey, revocationOf);
      records = settled.records;
      await tailnet.removeOldTags(end);
      notices.push(
        ...settled.notices,
        ...tailscaledNotices(start, end),
        ...teamDeviceNotices(start, end, tailnet.team, stackName()),
        ...tailnet.closingNotices(end),
      );
    },
    expiries: tailnet.expiries(),
    part: (host, machine) => tailnet.part(host, machine),
    extend: (options) => ({
      ...options,
      correctPlan: planCorrection(start),
      join: (host) => tailnet.join(host),
    }),
    revise: (seen) => tailnet.revise(seen),
    publish: () => tailnet.updatePolicy(),
    async register(tasks) {
      await tailnet.mergeLatestPolicy();
      const maySkipPolicy = partial.maySkip(...POLICY_RESOURCE);
      if (isChangeHeld(before)) tailnet.holdPolicy("while the hosts' changes are held");
      else if (tasks.some((task) => partial.leavesOut(task.name) && movesPort(task))) {
        partial.postpone("the tailnet's policy gets the new ports");
        tailnet.holdPolicy("until a complete run");
      } else if (maySkipPolicy && tailnet.writesPolicy) {
        partial.postpone("the tailnet gets its new policy");
        tailnet.holdPolicy("because --target or --exclude may leave its resource out");
      }
      const mayRevoke = !isChangeHeld(before) && !maySkipPolicy;
      return tailnet.register(tasks, mayRevoke);
    },
    notices: () => [...tailnet.notices, ...notices],
    addresses: (end) => ({ devices: deviceAddresses(devicesOf(end, previous.devices)) }),
    async outputs(end, { hosts, p2pDiscovery }) {
      const devices = devicesOf(end, previous.devices);
      const withDevice = Object.entries(hosts).map(([name, host]) => [
        name,
        { ...host, tailnet: devices[name] ?? keptDevice(name, start, end) ?? null },
      ]);
      const outputs = await tailnet.outputs();
      const sshHosts = sshHostsOf(start, end, records);
      return {
        ...outputs,
        tailnet: {
          ...outputs.tailnet,
          ...tailnet.team.state(),
          ...(records.length === 0 ? {} : { devices: records }),
          ...(sshHosts.length === 0 ? {} : { sshHosts }),
        },
        hosts: Object.fromEntries(withDevice) as typeof hosts,
        p2pDiscovery: withDevices(p2pDiscovery, devices),
      };
    },
  };
};
tailnetFeature.needs = [membershipFeature];

/** Runs with `p2p:tailnet` turned off: all hosts have to leave in the same run, and their devices are deleted. */
function withoutTailnet(start: RunStart): FeatureRun {
  const { config, partial } = start;
  let notices: Notice[] = [];
  const leavesTailnet = ({ facts, prepare }: Task): boolean =>
    config.state === "present" && facts !== undefined && isLeaving(prepare.spec, facts);
  return {
    extend: (options) => ({ ...options, correctPlan: planCorrection(start) }),
    register: (tasks) =>
      Promise.resolve(
        partial.splits(tasks, leavesTailnet)
          ? partial.holdAll("p2p:tailnet is turned off", tasks)
          : guardLogouts(tasks, start.plan),
      ),
    async finish(end) {
      const settled = await settleDevices(start, end, null, () => "later");
      notices = [
        ...settled.notices,
        ...tailscaledNotices(start, end),
        ...nodeKeyNotices(start, end),
      ];
    },
    notices: () => notices,
  };
}

/** Returns the function that fits a host's plan to the way in which it really reaches the tailnet. */
function planCorrection({
  config,
  plan,
  inventory: { fleet },
}: RunStart): GoalOptions["correctPlan"] {
  let offTailnet: FleetPlan | undefined;
  return (planned, machine) => {
    const host = config.tailnet ? withNetworking(planned, machine) : planned;
    return withOwnTailscaled(host, ownMode(machine, config.tailnet !== null), () => {
      const options = planOptionsOf({ ...config, failedOver: plan.failover });
      offTailnet ??= fleet ? planFleet(fleet, { ...options, avoidsTailnet: true }) : plan;
      return offTailnet.hosts.get(host.name) as DeployHostPlan;
    });
  };
}

function beginTailnet(
  start: RunStart,
  settings: NonNullable<RunStart["config"]["tailnet"]>,
): Promise<TailnetRun> {
  const { config, plan, previous, partial, now } = start;
  return TailnetRun.begin(start, {
    config,
    directory: config.origin.directory,
    settings,
    plan,
    now,
    previous: previous.tailnet,
    deviceTags: deviceTagsOf(previous),
    leftOut: partial.leftOut,
  });
}

/** Returns the last run's device of a host that this run leaves alone, unless the host has left for good. */
function keptDevice(name: string, { plan, previous, partial }: RunStart, { tasks }: RunEnd) {
  const hasLeft = isGone(plan.hosts.get(name));
  if (hasLeft && partial.leavesOut(name)) return previous.devices[name];
  return tasks.has(name) || (plan.hosts.has(name) && hasLeft) ? undefined : previous.devices[name];
}

/**
 * Returns the hosts that SSH reaches over the tailnet, so that a later run knows what deleting their devices would cut.
 * They are recorded only with forwarders.
 */
function sshHostsOf(
  start: RunStart,
  { tasks }: RunEnd,
  records: readonly DeviceRecord[],
): string[] {
  const { plan, shardPlan, previous } = start;
  const previousSshHosts = previous.tailnet.sshHosts;
  // A dropped host stays listed for as long as it has a device.
  const droppedHosts =
    previousSshHosts?.filter(
      (name) => !plan.hosts.has(name) && records.some(({ host }) => host === name),
    ) ?? [];
  return [
    ...(start.config.paths
      ? hostsDialledOverTailnet(shardPlan, previousSshHosts, (name) => tasks.get(name)?.facts)
      : []),
    ...droppedHosts,
  ];
}

/** Returns whether the host's daemon runs, and nothing listens on the port that it is to have. */
function movesPort({ activate: { spec }, facts }: Task): boolean {
  if (spec.state !== "present" || facts?.service?.state !== "running") return false;
  // A daemon that keeps crashing runs for a moment, and listens nowhere.
  const ports = facts.listening.map(({ port }) => port);
  return ports.length > 0 && !ports.includes(spec.health.port);
}

/** Returns each host's device. A join's result is preferred, because it is newer than the probe's facts. */
function devicesOf(
  { tasks, results }: RunEnd,
  previous: PreviousRun["devices"],
): Record<string, DeviceOutput | null> {
  return Object.fromEntries(
    [...tasks].map(([name, { join, facts }]) => {
      const result = results.get(name)?.join;
      const joined = result?.kind === "verdict" ? result.verdict.tailnet : undefined;
      const device = deviceOutput(joined ?? facts?.tailnet, previous[name] ?? null);
      return [name, join ? device : null];
    }),
  );
}
