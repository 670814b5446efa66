/** Joins every host to a tailnet. */

import { isGone } from "../../../hosts/plan/action";
import { isChangeHeld } from "../../membership/resources/feature";
import { type Feature, type RunEnd } from "../../fleet/resources/feature";
import {
  deviceAddresses,
  deviceOutput,
  type DeviceOutput,
  withDevices,
} from "../../fleet/resources/outputs";
import { type PreviousRun } from "../../fleet/resources/previousRun";
import { deleteLeftDevices } from "./devices";
import { TailnetRun } from "./run";

export const tailnetFeature: Feature = async ({ config, plan, previous, now }, before = []) => {
  // Hosts may leave a tailnet because it was turned off.
  const finish = ({ tasks, results }: RunEnd) => deleteLeftDevices(tasks, results);
  const { tailnet: settings } = config;
  if (!settings) return { finish };
  const deviceTags = Object.fromEntries(
    Object.entries(previous.devices).map(([host, device]) => [host, device?.tags ?? []]),
  );
  const context = { config, settings, plan, now, previous: previous.tailnet, deviceTags };
  const tailnet = await TailnetRun.begin(context);
  return {
    finish,
    lapses: tailnet.lapses(),
    part: (host, facts) => tailnet.part(host, facts),
    extend: (options) => ({ ...options, join: (host) => tailnet.join(host) }),
    register(tasks) {
      if (isChangeHeld(before)) tailnet.holdPolicy();
      return tailnet.register(tasks);
    },
    addresses: (end) => ({ devices: deviceAddresses(devicesOf(end, previous.devices)) }),
    async outputs(end, { hosts, p2pDiscovery }) {
      const devices = devicesOf(end, previous.devices);
      // A host that the run leaves alone keeps its device, unless it has left for good.
      const kept = (name: string) =>
        end.tasks.has(name) || (plan.hosts.has(name) && isGone(plan.hosts.get(name)))
          ? undefined
          : previous.devices[name];
      const withDevice = Object.entries(hosts).map(([name, host]) => [
        name,
        { ...host, tailnet: devices[name] ?? kept(name) ?? null },
      ]);
      return {
        ...(await tailnet.outputs()),
        hosts: Object.fromEntries(withDevice) as typeof hosts,
        p2pDiscovery: withDevices(p2pDiscovery, devices),
      };
    },
  };
};

/** A join's result is newer than the probe's facts. */
function devicesOf(
  { tasks, results }: RunEnd,
  previous: PreviousRun["devices"],
): Record<string, DeviceOutput | null> {
  return Object.fromEntries(
    [...tasks].map(([name, { join, facts }]) => {
      const ending = results.get(name)?.join;
      const joined = ending?.kind === "verdict" ? ending.verdict.tailnet : undefined;
      const device = deviceOutput(joined ?? facts?.tailnet, previous[name] ?? null);
      return [name, join ? device : null];
    }),
  );
}
