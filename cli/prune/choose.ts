/** Decides whether runs still need the entry of a host that has left. Pure. */

import { mayDelete } from "../../components/features/tailnet/ownership/owner";
import { wasDeployed } from "../../components/fleet/run/dropped";
import { isUninstalled, uninstallAddress } from "../../components/fleet/run/uninstalled";
import { type PlainOutputs } from "../../components/fleet/state/outputs";
import { type HostPlan } from "../../hosts/plan/types";

/**
 * Returns why the entry has to stay, or undefined if it may be deleted.
 * @param states has the last outputs of each of the fleet's stacks
 */
export function whyNeeded(
  host: HostPlan,
  states: readonly Partial<PlainOutputs>[],
): string | undefined {
  if (host.action === "skip" && host.leaving && !host.connection)
    return "runs do not uninstall a self-managed node; once you have, set status: terminated";
  if (uninstallAddress(host) && !states.some((state) => isUninstalled(host, state)))
    return "no uninstall is recorded; run fleet up, or set status: terminated if the machine is gone";
  const records = states.flatMap(({ hosts }) => hosts?.[host.name] ?? []);
  // A guest is banned by the first run that sees its entry.
  const mayBeGuest = records.length === 0 && states.some(({ guests }) => guests);
  if (mayBeGuest || records.some(wasDeployed)) return "access is not revoked yet; run fleet up";
  const devices = states.flatMap(({ tailnet }) => tailnet?.devices ?? []);
  if (devices.some((device) => device.host === host.name && mayDelete(device.owner, device)))
    return "a tailnet device is left; run fleet orphans --remove, and then fleet up";
  return undefined;
}
