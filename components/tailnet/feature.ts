/** Joins every host to a tailnet. */

import { isGone } from "../../hosts/plan/action";
import { isChangeHeld } from "../fleet/membership/feature";
import { revocationsIn } from "../identity/resources/revoked";
import { openAuthorities } from "../identity/resources/authorities";
import { type Feature, type RunEnd } from "../fleet/resources/feature";
import {
  deviceAddresses,
  deviceOutput,
  type DeviceOutput,
  withDevices,
} from "../fleet/resources/outputs";
import { type PreviousRun } from "../fleet/resources/previousRun";
import { type Task } from "../fleet/resources/task";
import { isLeaving } from "../host/join";
import { hostsDialledOverTailnet } from "./leftDevices";
import { type KnownDevices } from "../fleet/state/tailnet";
import { withNetworking } from "./part";
import { deleteAbandonedDevices } from "./resources/abandoned";
import { deleteLeftDevices } from "./resources/devices";
import { TailnetRun } from "./resources/run";

export const tailnetFeature: Feature = async (start, before = []) => {
  const { config, plan, part, previous, partial, now } = start;
  // Hosts may leave a tailnet because it was turned off.
  const finish = ({ tasks, results }: RunEnd) => deleteLeftDevices(tasks, results, config);
  const { tailnet: settings } = config;
  if (!settings) {
    const leaves = ({ facts, prepare }: Task): boolean =>
      config.state === "present" && facts !== undefined && isLeaving(prepare.spec, facts);
    const register = (tasks: readonly Task[]) =>
      Promise.resolve(
        partial.splits(tasks, leaves) ? partial.holdAll("p2p:tailnet is turned off", tasks) : tasks,
      );
    return { register, finish };
  }
  const deviceTags = Object.fromEntries(
    Object.entries(previous.devices).map(([host, device]) => [host, device?.tags ?? []]),
  );
  const { directory } = config.origin;
  const context = {
    config,
    directory,
    settings,
    plan,
    now,
    previous: previous.tailnet,
    deviceTags,
    leftOut: partial.leftOut,
  };
  const tailnet = await TailnetRun.begin(context);
  let leftDevices: KnownDevices = {};
  return {
    async finish(end) {
      await finish(end);
      leftDevices = await deleteAbandonedDevices(
        start,
        end,
        await revocationsIn(start, before, end),
      );
    },
    expiries: tailnet.expiries(),
    part: (host, machine) => tailnet.part(host, machine),
    extend: (options) => ({
      ...options,
      correctPlan: withNetworking,
      join: (host) => tailnet.join(host),
    }),
    register(tasks) {
      if (isChangeHeld(before)) tailnet.holdPolicy("while the hosts' changes are held");
      else if (tasks.some((task) => partial.leavesOut(task.name) && movesPort(task))) {
        partial.postpone("the tailnet's policy gets the new ports");
        tailnet.holdPolicy("until a complete run");
      }
      return tailnet.register(tasks);
    },
    addresses: (end) => ({ devices: deviceAddresses(devicesOf(end, previous.devices)) }),
    async outputs(end, { hosts, p2pDiscovery }) {
      const devices = devicesOf(end, previous.devices);
      // A host that the run leaves alone keeps its device, unless it has left for good.
      const kept = (name: string) =>
        !(partial.leavesOut(name) && isGone(plan.hosts.get(name))) &&
        (end.tasks.has(name) || (plan.hosts.has(name) && isGone(plan.hosts.get(name))))
          ? undefined
          : previous.devices[name];
      const withDevice = Object.entries(hosts).map(([name, host]) => [
        name,
        { ...host, tailnet: devices[name] ?? kept(name) ?? null },
      ]);
      const outputs = await tailnet.outputs();
      const hasIdentity = (await openAuthorities(start)).mode !== "off";
      const sshHosts = hasIdentity ? hostsDialledOverTailnet(part, previous.tailnet.sshHosts) : [];
      // While a run is held, dropped hosts stay in the outputs.
      const dropped = previous.tailnet.sshHosts?.filter(
        (name) => name in hosts && !plan.hosts.has(name),
      );
      sshHosts.push(...(dropped ?? []));
      return {
        ...outputs,
        tailnet: {
          ...outputs.tailnet,
          ...(Object.keys(leftDevices).length === 0 ? {} : { leftDevices }),
          ...(sshHosts.length === 0 ? {} : { sshHosts }),
        },
        hosts: Object.fromEntries(withDevice) as typeof hosts,
        p2pDiscovery: withDevices(p2pDiscovery, devices),
      };
    },
  };
};

/** Returns whether the host's daemon runs, and nothing listens on the port that it is to have. */
function movesPort({ activate: { spec }, facts }: Task): boolean {
  if (spec.state !== "present" || facts?.service?.state !== "running") return false;
  return !facts.listening.some(({ port }) => port === spec.health.port);
}

/** A join's result is newer than the probe's facts. */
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
