/** Deletes the devices of hosts that have left the fleet, without relying on those hosts. */

import * as pulumi from "@pulumi/pulumi";
import { noteOwnWork } from "../../fleet/resources/stackRun";
import { isGone } from "../../../hosts/plan/action";
import { findProvider } from "../../../hosts/providers";
import { type RunEnd, type RunStart } from "../../fleet/resources/feature";
import { isForeign } from "../../host/machine";
import { type Revocation } from "../../fleet/membership/revoked";
import { TailnetApiError } from "../http";
import { devicesOfLeftHost } from "../leftDevices";
import { type KnownDevices } from "../../fleet/state/tailnet";
import { tailnetApi } from "./settings";
import { type FleetConfig } from "../../fleet/resources/config";
import { announce } from "../../fleet/plan/resources/previewLog";

/** @returns the devices that a later run has to delete */
export async function deleteAbandonedDevices(
  start: RunStart,
  end: RunEnd,
  revocationOf: (name: string) => Revocation,
): Promise<KnownDevices> {
  const { plan, previous } = start;
  const left = Object.entries(knownDevices(start)).filter(([name]) => revocationOf(name) !== "no");
  const ours = left.filter(([name]) => {
    const why = whyKept(name, start, end);
    if (why) void pulumi.log.warn(`tailnet: ${name} has left, but keeps its device: ${why}`);
    return why === undefined;
  });
  const those = (revocation: Revocation): KnownDevices =>
    Object.fromEntries(ours.filter(([name]) => revocationOf(name) === revocation));
  const staying = [...plan.hosts.values()]
    .filter((host) => !isGone(host))
    .flatMap(({ name }) => [end.tasks.get(name)?.facts?.tailnet, previous.devices[name]])
    .flatMap((device) => device?.addresses ?? []);
  return { ...those("later"), ...(await deleteDevices(those("now"), staying, start.config)) };
}

function knownDevices({ previous }: RunStart): KnownDevices {
  const last = Object.entries(previous.hosts).flatMap(([name, { tailnet, provider }]) =>
    tailnet
      ? [[name, { addresses: tailnet.addresses, tag: `tag:${provider}-nodes` }] as const]
      : [],
  );
  return { ...previous.tailnet.leftDevices, ...Object.fromEntries(last) };
}

/**
 * Returns why a host that has left keeps its device: undefined if the device has to go, and an empty text if staying is
 * usual for such a host.
 */
function whyKept(name: string, { plan, previous }: RunStart, end: RunEnd): string | undefined {
  if (!plan.hosts.has(name) && previous.tailnet.sshHosts?.includes(name))
    return "SSH goes through it, so putting the entry back could not restore the host; if it is gone for good, delete the device in the admin console";
  const { machine, provider = "" } = previous.hosts[name] ?? {};
  // In a rented container, a tailscaled that is not ours comes from our start script.
  if (!isForeign(machine ?? undefined) || findProvider(provider)?.container) return undefined;
  const facts = end.tasks.get(name)?.facts;
  if (facts) return facts.tailnet?.loggedIn ? undefined : "";
  return "the machine runs its own tailscaled; if it must leave the tailnet, delete the device in the admin console";
}

/** Deletes the devices of these hosts, and returns those that the next run has to try again. */
async function deleteDevices(
  left: KnownDevices,
  staying: string[],
  config: FleetConfig,
): Promise<KnownDevices> {
  const hosts = Object.keys(left).join(", ");
  if (hosts === "") return {};
  if (pulumi.runtime.isDryRun()) {
    announce(`tailnet: up deletes the devices of ${hosts}`, "irreversible");
    noteOwnWork();
    return {};
  }
  const api = await tailnetApi(config);
  const warn = (why: string): void =>
    void pulumi.log.warn(`tailnet: left the fleet, but still in the tailnet: ${hosts}: ${why}`);
  if (api === null) {
    warn("there are no credentials to delete devices with; use the admin console");
    return {};
  }
  try {
    const devices = await api.devices();
    for (const [host, known] of Object.entries(left))
      for (const { id, nodeId } of devicesOfLeftHost(host, known, devices, staying))
        await api.deleteDevice(nodeId || id);
    return {};
  } catch (error) {
    if (!(error instanceof TailnetApiError)) throw error;
    warn(`${error.message}; the next run retries it`);
    return left;
  }
}
