/**
 * Tells which retired hosts are uninstalled already, so that runs stop logging in to them. A rented machine is given
 * back after its uninstall, and would otherwise be reported as unreachable in every run. Pure.
 */

import { type HostPlan } from "../../../hosts/plan/types";
import { type PlainOutputs } from "../state/outputs";

/** Returns the SSH address at which a retired host is to be uninstalled. One without a pinned key was never deployed. */
export function uninstallAddress(host: HostPlan | undefined): string | undefined {
  if (host?.action !== "skip" || !host.leaving || !host.connection?.hostKey) return undefined;
  const { host: address, port, jump } = host.connection;
  const via = jump ? ` via ${jump.name ?? `${jump.host}:${jump.port}`}` : "";
  return `${address.toLowerCase()}:${port}${via}`;
}

/** Returns whether an earlier run has found this retired host clean, at the address that its entry has now. */
export function isUninstalled(
  host: HostPlan | undefined,
  { hosts, sshHosts }: Partial<Pick<PlainOutputs, "hosts" | "sshHosts">>,
): boolean {
  const [address, last] = [uninstallAddress(host), host && hosts?.[host.name]];
  if (!host || address === undefined || !last) return false;
  if (last.uninstalledAt !== undefined) return last.uninstalledAt === address;
  // Versions before 0.10.0 recorded only `ssh_host`.
  const isClean = last.state === "absent" && last.action === "skip";
  return isClean && sshHosts?.[host.name] === host.connection?.host.toLowerCase();
}
