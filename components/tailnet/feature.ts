/** Joins every host to a tailnet. */

import { isGone } from "../../hosts/plan/action";
import { isChangeHeld } from "../fleet/membership/feature";
import { revocationsIn } from "../identity/resources/revoked";
import { openAuthorities } from "../identity/resources/authorities";
import {
  type CommonOutputs,
  type Feature,
  type FeatureRun,
  type RunEnd,
  type RunStart,
} from "../fleet/resources/feature";
import {
  deviceAddresses,
  deviceOutput,
  type DeviceOutput,
  withDevices,
} from "../fleet/resources/outputs";
import { type PreviousRun } from "../fleet/resources/previousRun";
import { type Task } from "../fleet/resources/task";
import { isLeaving } from "../host/join";
import { type Credential, renewalNotices } from "../renewals/notice";
import { hostsDialledOverTailnet } from "./leftDevices";
import { type KnownDevices } from "../fleet/state/tailnet";
import { withNetworking } from "./part";
import { deleteAbandonedDevices } from "./resources/abandoned";
import { deleteLeftDevices } from "./resources/devices";
import { TailnetRun } from "./resources/run";

export const tailnetFeature: Feature = async (start, before = []) => {
  const { config, previous, partial } = start;
  if (!config.tailnet) return withoutTailnet(start);
  const tailnet = await beginTailnet(start, config.tailnet);
  let leftDevices: KnownDevices = {};
  let credentials: readonly Credential[] = [];
  return {
    async finish(end) {
      await deleteLeftDevices(end.tasks, end.results, config);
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
      credentials = tailnet.credentials(tasks);
      return tailnet.register(tasks);
    },
    notices: () => renewalNotices(credentials, start.now),
    addresses: (end) => ({ devices: deviceAddresses(devicesOf(end, previous.devices)) }),
    async outputs(end, { hosts, p2pDiscovery }) {
      const devices = devicesOf(end, previous.devices);
      const withDevice = Object.entries(hosts).map(([name, host]) => [
        name,
        { ...host, tailnet: devices[name] ?? keptDevice(name, start, end) ?? null },
      ]);
      const outputs = await tailnet.outputs();
      const sshHosts = await sshHostsOf(start, hosts);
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

/** Runs with `p2p:tailnet` turned off: all hosts have to leave in the same run, and their devices are deleted. */
function withoutTailnet({ config, partial }: RunStart): FeatureRun {
  const leaves = ({ facts, prepare }: Task): boolean =>
    config.state === "present" && facts !== undefined && isLeaving(prepare.spec, facts);
  return {
    register: (tasks) =>
      Promise.resolve(
        partial.splits(tasks, leaves) ? partial.holdAll("p2p:tailnet is turned off", tasks) : tasks,
      ),
    finish: ({ tasks, results }) => deleteLeftDevices(tasks, results, config),
  };
}

function beginTailnet(
  { config, plan, previous, partial, now }: RunStart,
  settings: NonNullable<RunStart["config"]["tailnet"]>,
): Promise<TailnetRun> {
  const deviceTags = Object.fromEntries(
    Object.entries(previous.devices).map(([host, device]) => [host, device?.tags ?? []]),
  );
  return TailnetRun.begin({
    config,
    directory: config.origin.directory,
    settings,
    plan,
    now,
    previous: previous.tailnet,
    deviceTags,
    leftOut: partial.leftOut,
  });
}

/** Returns the last run's device of a host that this run leaves alone, unless the host has left for good. */
function keptDevice(name: string, { plan, previous, partial }: RunStart, { tasks }: RunEnd) {
  const hasLeft = isGone(plan.hosts.get(name));
  if (hasLeft && partial.leavesOut(name)) return previous.devices[name];
  return tasks.has(name) || (plan.hosts.has(name) && hasLeft) ? undefined : previous.devices[name];
}

/** Returns the hosts that SSH reaches over the tailnet. They are recorded only if nodes have identities. */
async function sshHostsOf(start: RunStart, hosts: CommonOutputs["hosts"]): Promise<string[]> {
  const { plan, part, previous } = start;
  const known = previous.tailnet.sshHosts;
  const hasIdentity = (await openAuthorities(start)).mode !== "off";
  // While a run is held, dropped hosts stay in the outputs.
  const dropped = known?.filter((name) => name in hosts && !plan.hosts.has(name)) ?? [];
  return [...(hasIdentity ? hostsDialledOverTailnet(part, known) : []), ...dropped];
}

/** Returns whether the host's daemon runs, and nothing listens on the port that it is to have. */
function movesPort({ activate: { spec }, facts }: Task): boolean {
  if (spec.state !== "present" || facts?.service?.state !== "running") return false;
  return !facts.listening.some(({ port }) => port === spec.health.port);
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
