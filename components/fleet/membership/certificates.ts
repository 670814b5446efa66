/**
 * A node's key follows from its name, its pinned SSH key and its generation, so an outdated inventory would make a
 * revoked certificate again. This remembers those three for every certificate, under any root. Pure.
 * Example: gpu-7 is retired, and a colleague's checkout still has it as ready. Their run holds gpu-7, and the list of
 * nodes stays without it.
 * Rules: components/features/paths/README.md#revocations-are-final
 */

import { type CheckedInventory } from "../../../hosts/checkedInventory";
import { type PlainMapping } from "../../../hosts/mapping";
import { isGone } from "../../../hosts/plan/action";
import { type DeployHostPlan, type FleetPlan } from "../../../hosts/plan/types";
import { wasDeployed } from "../run/dropped";
import { type PreviousRun } from "../run/previousRun";
import { type CertificatesState, type KeySource, type RevokedEntry } from "../state/certificates";

/** Returns a pinned key as it enters a node's key. */
export const withoutComment = (hostKey: string | null): string =>
  (hostKey ?? "").trim().split(/\s+/).slice(0, 2).join(" ");

export const keySourceOf = ({ connection, keyGeneration = 1 }: DeployHostPlan): KeySource => ({
  hostKey: withoutComment(connection.hostKey),
  generation: keyGeneration,
});

/**
 * Returns what the stack remembers. Up to 0.14.0 it has only the list of nodes, whose SSH keys are then taken from
 * the last run's inventory, or else from today's.
 */
export function lastCertificates(
  { certificates, identity, hosts }: PreviousRun,
  lastInventory: PlainMapping | undefined,
  fleet: CheckedInventory | undefined,
): CertificatesState | undefined {
  if (certificates || !identity) return certificates;
  const entries = Object(lastInventory?.["hosts"]) as Record<string, PlainMapping | undefined>;
  const issued = Object.entries(identity.nodes).flatMap(([name, { keyGeneration = 1 }]) => {
    const pinned = entries[name]?.["ssh_host_key"] ?? fleet?.hosts.get(name)?.ssh.hostKey;
    const hostKey = withoutComment(typeof pinned === "string" ? pinned : null);
    const isDelivered = hostKey !== "" || wasDeployed(hosts[name]);
    return isDelivered ? [[name, { hostKey, generation: keyGeneration }] as const] : [];
  });
  return withRevoked(Object.fromEntries(issued), []);
}

/**
 * Returns what the stack remembers after a run.
 * @param leftOut these hosts keep their certificates in this run
 */
export function certificatesAfter(
  last: CertificatesState | undefined,
  plan: FleetPlan,
  leftOut: readonly string[],
): CertificatesState {
  const before = new Map(Object.entries(last?.issued ?? {}));
  const sourceOf = (name: string): KeySource | undefined => {
    const [host, had] = [plan.hosts.get(name), before.get(name)];
    if (had && leftOut.includes(name)) return had;
    if (host?.action !== "deploy") return isGone(host) ? undefined : had;
    const wanted = keySourceOf(host);
    if (wanted.hostKey !== "" || host.selfManaged) return wanted;
    // No certificate is sent to a host without a pinned key, so the one that it has is not replaced yet.
    return had && had.generation >= wanted.generation ? had : undefined;
  };
  const names = [...new Set([...before.keys(), ...plan.hosts.keys()])].sort();
  const issued = new Map(
    names.flatMap((name) => {
      const source = sourceOf(name);
      return source ? [[name, source] as const] : [];
    }),
  );
  const lost = [...before]
    .filter(([name, { hostKey }]) => issued.get(name)?.hostKey !== hostKey)
    .map(([name, source]) => ({ name, ...source }));
  return withRevoked(Object.fromEntries(issued), [...(last?.revoked ?? []), ...lost]);
}

/** Adds the members' earlier generations, and keeps only the highest for each name and key. */
function withRevoked(
  issued: CertificatesState["issued"],
  revoked: CertificatesState["revoked"],
): CertificatesState {
  const earlier = Object.entries(issued)
    .filter(([, { generation }]) => generation > 1)
    .map(([name, { hostKey, generation }]) => ({ name, hostKey, generation: generation - 1 }));
  const rising = [...revoked, ...earlier].sort((a, b) => a.generation - b.generation);
  const highest = new Map(rising.map((one) => [`${one.name} ${one.hostKey}`, one]));
  return {
    issued,
    revoked: [...highest].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, one]) => one),
  };
}

export function revokedEntries(
  plan: FleetPlan,
  last: CertificatesState | undefined,
): Map<string, RevokedEntry> {
  const issued = new Map(Object.entries(last?.issued ?? {}));
  const found = (last?.revoked ?? []).flatMap(({ name, hostKey, generation }) => {
    const host = plan.hosts.get(name);
    const wanted = host?.action === "deploy" ? keySourceOf(host) : undefined;
    const isRevoked = wanted?.hostKey === hostKey && wanted.generation <= generation;
    return isRevoked
      ? [[name, { validFrom: generation + 1, kept: issued.get(name) }] as const]
      : [];
  });
  return new Map(found);
}

/**
 * Returns the SSH key from which each member's certificate is made, if its name has had a certificate with another
 * key. Whatever else is derived from that name has to change too.
 */
export function replacingKeys({ issued, revoked }: CertificatesState): Map<string, string> {
  const keyOf = (name: string): string => issued[name]?.hostKey ?? "";
  const replaced = revoked.filter(({ name, hostKey }) => hostKey !== keyOf(name));
  return new Map(replaced.map(({ name }) => [name, keyOf(name)]));
}
