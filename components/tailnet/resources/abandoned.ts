/** Deletes the devices of hosts that have left the fleet, without relying on those hosts. */

import * as pulumi from "@pulumi/pulumi";
import { noteOwnWork } from "../../fleet/resources/stackRun";
import { isGone } from "../../../hosts/plan/action";
import { findProvider } from "../../../hosts/providers";
import { type RunEnd, type RunStart } from "../../fleet/resources/feature";
import { isForeign } from "../../host/machine";
import { type Revocation } from "../../fleet/membership/revoked";
import { idOf } from "../hostDevices";
import { TailnetApiError } from "../http";
import { devicesOfLeftHost } from "../leftDevices";
import { type KnownDevice, type KnownDevices } from "../../fleet/state/tailnet";
import { tailnetApi } from "./settings";
import { announce, warn } from "../../fleet/plan/resources/previewLog";
import { providerTag } from "../../../hosts/plan/fleetId";

/**
 * Deletes the devices whose access is revoked now, and warns of those that are kept.
 * @returns the devices that a later run has to delete
 */
export async function deleteAbandonedDevices(
  start: RunStart,
  end: RunEnd,
  revocationOf: (name: string) => Revocation,
): Promise<KnownDevices> {
  const { plan, previous } = start;
  const deletions: Record<"now" | "later", Record<string, KnownDevice>> = { now: {}, later: {} };
  for (const [name, device] of Object.entries(knownDevices(start))) {
    const host = plan.hosts.get(name);
    const isTeamDevice =
      device.rentalId !== undefined || previous.tailnet.teamDevices?.[name] !== undefined;
    const revocation = revocationOf(name);
    // An uninstall logs out a device that a run has added, but not one that the team has added.
    const isLeftOver = isTeamDevice && host?.action === "skip" && host.leaving;
    const when = revocation === "no" && isLeftOver ? "now" : revocation;
    if (when === "no") {
      if (isTeamDevice && isGone(host)) warnOfKept(name, TEAMS_DEVICE);
      continue;
    }
    const why = whyKept(name, device, start, end);
    if (why === undefined) deletions[when][name] = device;
    else warnOfKept(name, why);
  }
  const stayingAddresses = [...plan.hosts.values()]
    .filter((host) => !isGone(host))
    .flatMap((host) => [
      ...(host.action === "deploy" && host.addresses.tailscale ? [host.addresses.tailscale] : []),
      ...(end.tasks.get(host.name)?.facts?.tailnet?.addresses ?? []),
      ...(previous.devices[host.name]?.addresses ?? []),
      ...(previous.tailnet.teamDevices?.[host.name]?.addresses ?? []),
    ]);
  return { ...deletions.later, ...(await deleteDevices(deletions.now, stayingAddresses, start)) };
}

const TEAMS_DEVICE =
  "the machine runs its own tailscaled; if it must leave the tailnet, delete the device in the admin console";

function warnOfKept(host: string, why: string): void {
  warn(`tailnet: ${host} has left, but keeps its device: ${why}`);
}

function knownDevices({ plan, previous }: RunStart): KnownDevices {
  const { leftDevices, teamDevices } = previous.tailnet;
  const last = Object.entries(previous.hosts).flatMap(([name, { tailnet, provider }]) => {
    const device = teamDevices?.[name] ?? (tailnet && { addresses: tailnet.addresses });
    return device ? [[name, { ...device, tag: providerTag(provider, plan.fleetId) }] as const] : [];
  });
  return { ...leftDevices, ...Object.fromEntries(last) };
}

/** Returns why a host that has left keeps its device, or undefined if the device has to go. */
function whyKept(
  name: string,
  { rentalId }: KnownDevice,
  { plan, previous }: RunStart,
  end: RunEnd,
): string | undefined {
  if (!plan.hosts.has(name) && previous.tailnet.sshHosts?.includes(name))
    return "SSH goes through it, so putting the entry back could not restore the host; if it is gone for good, delete the device in the admin console";
  const { machine, provider = "" } = previous.hosts[name] ?? {};
  // In a rented container, a tagged device of a tailscaled that is not ours may come from our start script.
  if (rentalId !== undefined || findProvider(provider)?.container) return undefined;
  const runsOwnTailscaled =
    isForeign(machine ?? undefined) || previous.tailnet.teamDevices?.[name] !== undefined;
  return runsOwnTailscaled && !end.tasks.get(name)?.facts?.tailnet?.loggedIn
    ? TEAMS_DEVICE
    : undefined;
}

/** Deletes the devices of these hosts, and returns those that the next run has to try again. */
async function deleteDevices(
  leftDevices: KnownDevices,
  stayingAddresses: string[],
  { config, previous }: RunStart,
): Promise<KnownDevices> {
  const hosts = Object.keys(leftDevices).join(", ");
  if (hosts === "") return {};
  const api = await tailnetApi(config);
  const warnOfFailure = (why: string): void =>
    warn(`tailnet: left the fleet, but still in the tailnet: ${hosts}: ${why}`);
  if (api === null) {
    warnOfFailure("there are no credentials to delete devices with; use the admin console");
    return {};
  }
  try {
    const devices = await api.devices();
    const toDelete = Object.entries(leftDevices).flatMap(([host, known]) => {
      const found = devicesOfLeftHost(host, known, devices, stayingAddresses, config.fleetId);
      const deviceAtAddress = devices.find(({ addresses }) =>
        addresses.some((one) => known.addresses.includes(one) && !stayingAddresses.includes(one)),
      );
      if (deviceAtAddress && !found.includes(deviceAtAddress))
        warnOfKept(
          host,
          `the stack is not known to have deployed to ${deviceAtAddress.name}; if that is the host's, delete it in the admin console`,
        );
      return found.map((device) => ({ host, device }));
    });
    if (toDelete.length === 0) return {};
    const names = [...new Set(toDelete.map(({ host }) => host))];
    const hostsLosingSsh = names.filter((name) => previous.tailnet.sshHosts?.includes(name));
    if (pulumi.runtime.isDryRun()) {
      const ssh =
        hostsLosingSsh.length > 0 ? `, which ends SSH to ${hostsLosingSsh.join(", ")}` : "";
      announce(`tailnet: up deletes the devices of ${names.join(", ")}${ssh}`, "irreversible");
      noteOwnWork();
      return {};
    }
    for (const { device } of toDelete) await api.deleteDevice(idOf(device));
    void pulumi.log.info(`tailnet: deleted the devices of ${names.join(", ")}`);
    return {};
  } catch (error) {
    if (!(error instanceof TailnetApiError)) throw error;
    warnOfFailure(`${error.message}; the next run retries it`);
    return leftDevices;
  }
}
