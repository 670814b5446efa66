/**
 * A host has left the fleet, or has logged out. This decides whether the run deletes its tailnet device, and names the
 * devices that stay. Pure.
 * Example: gpu-1 and gpu-2 are retired. A run joined gpu-2, so its device is deleted. The team logged gpu-1 in, so its
 * device stays, and every run names it.
 * Rules: components/features/tailnet/ownership/README.md
 */

import { isGone } from "../../../../hosts/plan/action";
import { type Notice } from "../../../fleet/conditions/notice";
import { type Revocation } from "../../../fleet/membership/revoked";
import { wasDeployed } from "../../../fleet/run/dropped";
import { type DeviceRecord } from "../../../fleet/state/tailnet";
import { type Device } from "../api";
import { selectorsOf } from "../revocation";
import { shortName } from "./entries";
import { type TailnetEvidence, fleetMarks, markedEntries } from "./evidence";
import { devicesExcept, type KnownDevice, knownDevices } from "./knownDevices";
import { looksSelfJoined, mayDelete, sharesAny } from "./owner";

/** A device is `unchanged` if its host stays, or if this run has to leave that host alone. */
export type Fate =
  { readonly kind: "unchanged" | "deleted" } | { readonly kind: "kept"; readonly why: string };

export function fateOf(
  known: KnownDevice,
  revocation: Revocation,
  evidence: TailnetEvidence,
): Fate {
  const { owner, record, hasLeft } = known;
  if (record.isLoggedOut && mayDelete(owner, record)) return { kind: "deleted" };
  if (!record.isLoggedOut && (!hasLeft || revocation === "later")) return { kind: "unchanged" };
  const why = whyNotDeleted(known, revocation, evidence);
  return why === undefined ? { kind: "deleted" } : { kind: "kept", why };
}

function whyNotDeleted(
  { host, device, owner, record }: KnownDevice,
  revocation: Revocation,
  evidence: TailnetEvidence,
): string | undefined {
  const name = shortName(device);
  if (owner === "other-stack") return `another fleet uses ${name} now`;
  if (owner === "team" && !mayDelete(owner, record))
    return `the machine runs its own tailscaled; if ${name} must leave the tailnet, delete it in the admin console`;
  if (!mayDelete(owner, record))
    return `the stack is not known to have deployed to ${name}; if that is the host's, delete it in the admin console`;
  if (isOnlyWayBack(host, evidence))
    return "SSH goes through it, so putting the entry back could not restore the host; if it is gone for good, delete the device in the admin console";
  if (revocation === "no") return "without forwarders, only status: retired deletes a device";
  return undefined;
}

/** Returns whether a host's entry is missing, and SSH would need its device if the entry came back. */
const isOnlyWayBack = (host: string, { plan, previous }: TailnetEvidence): boolean =>
  !plan.hosts.has(host) && Boolean(previous.tailnet.sshHosts?.includes(host));

/** Returns whether the host's entry may be missing by mistake, and no run could restore this device. */
export function mayBeNeededAgain(
  { host, owner, record }: KnownDevice,
  evidence: TailnetEvidence,
): boolean {
  if (record.isLoggedOut) return false;
  return isOnlyWayBack(host, evidence) || (owner === "team" && !evidence.plan.hosts.has(host));
}

/**
 * Returns the records for the next run. A stored unknown owner also binds `fleet orphans`, so it is not stored for an
 * offline device that has the fleet's tag and the name of a host that left earlier. That command exists to remove those.
 */
export function recordsToKeep(
  known: readonly KnownDevice[],
  evidence: TailnetEvidence,
): DeviceRecord[] {
  const { areAmbiguous } = fleetMarks(evidence);
  const isLeftBehind = ({ host, matchedBy, device }: KnownDevice): boolean =>
    matchedBy === "name" && hadLeft(host, evidence) && !device.connectedToControl && !areAmbiguous;
  return known
    .filter((one) => !isLeftBehind(one))
    .map(({ record }) => record)
    .sort((a, b) => (`${a.host} ${a.address}` < `${b.host} ${b.address}` ? -1 : 1));
}

/** Returns whether a host has left, and was out of service in the last run already. */
export function hadLeft(
  host: string,
  { plan, previous }: Pick<TailnetEvidence, "plan" | "previous">,
): boolean {
  const last = previous.hosts[host];
  if (!last) return !plan.hosts.has(host);
  return (
    isGone(plan.hosts.get(host)) && ["skip", "refused"].includes(last.action) && !wasDeployed(last)
  );
}

/**
 * Returns the devices that the fleet's rules admit, although they are neither a host's nor a guest's. They remain if an
 * entry is deleted after a killed run or a lost state. When the whole fleet is removed, guests' devices count too.
 */
export function strayDevices(evidence: TailnetEvidence, isUninstall = false): Device[] {
  const entries = markedEntries(evidence);
  const [admitted, marks] = [entries && selectorsOf(entries), fleetMarks(evidence)];
  return devicesExcept(knownDevices(evidence), evidence).filter(
    (device) =>
      sharesAny([...device.tags, ...device.addresses], admitted) &&
      (isUninstall || !looksSelfJoined(device, marks)),
  );
}

/**
 * Names the devices that no host uses, in every run until they are gone.
 * @param isLeftAlone says whether the removal of the whole fleet is done with a host, or skips it
 */
export function leftOverNotices(
  known: readonly KnownDevice[],
  strays: readonly Device[],
  { plan, hostReports }: TailnetEvidence,
  isLeftAlone: (host: string) => boolean = () => false,
): Notice[] {
  const left = known.filter(({ hasLeft }) => hasLeft);
  const former = known.filter(
    ({ host, hasLeft, isFormer }) => !hasLeft && isFormer && hostReports.get(host),
  );
  const inUse = known.filter(
    (one) => isLeftAlone(one.host) && !one.hasLeft && one.owner !== "team",
  );
  const labels = (some: readonly KnownDevice[]) =>
    some.map(({ host, device }) => `${host} (${shortName(device)})`);
  const about = (what: string, names: string[], isBackground = false): Notice[] => {
    const reason = `${what} until you delete them in Tailscale's admin console: ${names.sort().join(", ")}`;
    return names.length === 0
      ? []
      : [{ light: "green", reason, leftover: "stays", ...(isBackground && { isBackground }) }];
  };
  // The team may go on using its machines, so they leave the short recap with their entries.
  const areSettled = left.every(({ host, owner }) => owner === "team" && !plan.hosts.has(host));
  return [
    ...about("these hosts have left, and their devices stay", labels(left), areSettled),
    ...about("these hosts' former devices keep their access", labels(former)),
    ...about("these machines may still use their devices, which stay", labels(inUse)),
    ...about("these devices belong to no host, and stay", strays.map(shortName)),
  ];
}
