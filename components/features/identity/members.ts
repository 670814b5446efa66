/** Who is in the list of nodes, with which certificate and role. Pure. */

import { isGone } from "../../../hosts/plan/action";
import { type DeployHostPlan, type FleetPlan } from "../../../hosts/plan/types";
import { type NodeEntry, type Role } from "../../fleet/state/nodes/list";
import { type Facts } from "../../host/facts";

/** The probe's facts by host; undefined if a host could not be probed. */
export type SeenForwarders = ReadonlyMap<string, Pick<Facts, "paths"> | undefined>;

export type NodeEntries = Readonly<Record<string, NodeEntry>>;

export interface MemberOptions {
  readonly plan: FleetPlan;
  /** The fingerprints of each deployed host: that of its own certificate, then that under the other root. */
  readonly fingerprints: ReadonlyMap<string, readonly string[]>;
  /** Replaced leaders that may still lead, because their successor is not ready. */
  readonly formerLeaders: readonly string[];
  /** The last run's entries. */
  readonly last: NodeEntries;
  /** The hosts that the run leaves out. They keep their certificates and routes. @default none */
  readonly leftOut?: readonly string[];
}

/**
 * @param routes the entries of deployed hosts, without identities
 * @returns all entries, sorted by name
 */
export function withIdentities(routes: NodeEntries, options: MemberOptions): NodeEntries {
  const { plan, last, leftOut = [] } = options;
  const kept = keptEntries(plan, last, leftOut);
  const names = [...new Set([...plan.hosts.keys(), ...kept.keys()])];
  const entries = names.flatMap((name): [string, NodeEntry][] => {
    const host = plan.hosts.get(name);
    const entry = host?.action === "deploy" ? routes[name] : kept.get(name);
    if (entry === undefined) return [];
    const identity = host?.action === "deploy" ? identityOf(host, options) : {};
    const wanted = { ...entry, ...identity };
    return [[name, leftOut.includes(name) ? asInstalled(wanted, last[name]) : wanted]];
  });
  return Object.fromEntries(entries);
}

/** Returns the entry with the certificate, port and tunnel that the host has, because this run gives it no others. */
function asInstalled(wanted: NodeEntry, last: NodeEntry | undefined): NodeEntry {
  if (last === undefined) return wanted;
  const { fingerprint, fingerprints, keyGeneration, port, cloudflare = wanted.cloudflare } = last;
  const isAccepted = [wanted.fingerprint, ...(wanted.fingerprints ?? [])].includes(fingerprint);
  const certificate = isAccepted ? {} : { fingerprint, fingerprints, keyGeneration };
  return { ...wanted, port, cloudflare, ...certificate };
}

function identityOf(host: DeployHostPlan, options: MemberOptions): Partial<NodeEntry> {
  const [fingerprint, ...others] = options.fingerprints.get(host.name) ?? [];
  const isLeader = host.coordinator || options.formerLeaders.includes(host.name);
  const role: Role =
    isLeader || options.plan.voters.declared.includes(host.name) ? "voter" : "worker";
  return {
    fingerprint,
    fingerprints: others.length === 0 ? undefined : others,
    keyGeneration: host.keyGeneration,
    role,
  };
}

/**
 * Returns the last entries of hosts that are skipped or refused, but have not left: their daemons may still run.
 * @param leftOut hosts that leave only in a later run
 */
export function keptEntries(
  plan: FleetPlan,
  last: NodeEntries,
  leftOut: readonly string[] = [],
): Map<string, NodeEntry> {
  const deployed = [...plan.hosts.values()].filter((host) => host.action === "deploy");
  const numbers = new Set(deployed.map(({ number }) => number));
  const relays = new Set(deployed.flatMap(({ mailboxes }) => mailboxes));
  const kept = Object.entries(last).flatMap(([name, entry]): [string, NodeEntry][] => {
    const host = plan.hosts.get(name);
    const isRevoked = isGone(host) && !leftOut.includes(name);
    // Forwarders refuse a list with the same number twice.
    if (host?.action === "deploy" || isRevoked || numbers.has(entry.number)) return [];
    const mayLead = plan.coordinator === null && host?.action === "refused";
    const staysVoter = entry.role === "voter" && (mayLead || plan.voters.declared.includes(name));
    const relay = entry.relay?.filter((one) => relays.has(one)) ?? [];
    const changes = {
      role: staysVoter ? "voter" : "worker",
      relay: relay.length === 0 ? undefined : relay,
      watch: undefined,
    } as const;
    return [[name, { ...entry, ...changes }]];
  });
  return new Map(kept);
}

/** Returns every member's `p2p_key_generation`, by name. */
export function keyGenerations(
  plan: FleetPlan,
  last: NodeEntries = {},
  leftOut: readonly string[] = [],
): Map<string, number> {
  const deployed = [...plan.hosts.values()].filter((host) => host.action === "deploy");
  const members = [
    ...keptEntries(plan, last, leftOut),
    ...deployed.map(
      (one) => [one.name, (leftOut.includes(one.name) && last[one.name]) || one] as const,
    ),
  ];
  return new Map(members.map(([name, { keyGeneration = 1 }]) => [name, keyGeneration]));
}

/** Returns whether a host can use mutual TLS; undefined if its forwarder was not asked, or did not answer. */
export function isReady(facts: Pick<Facts, "paths"> | undefined): boolean | undefined {
  const paths = facts?.paths;
  return !paths || paths.error !== null ? undefined : paths.identity?.ready === true;
}
