/** Reports hosts that share a value which must be unique, such as an address, an instance ID or a node number. */

import { isLoopback } from "../checkedInventory";
import { type FindingCode } from "../codes";
import { quote, type Report } from "../finding";
import { hashNumber } from "../plan/number";
import { type ReadFleet, type ReadHost } from "../unvalidated";

const MAX_SHOWN = 3;

/** Records that a host uses a value. Two claims to the same value are a conflict. */
interface Claim {
  readonly host: ReadHost;
  /** The finding points to this key of the entry. If it is undefined, the finding points to the host's name. */
  readonly key: string | undefined;
  readonly value: string;
}

export function duplicateRules(fleet: ReadFleet): Report[] {
  const hosts = [...fleet.hosts.values()];
  const active = hosts.filter(isActive);
  const addresses = active.flatMap((host) =>
    host.tailnetAddress === null
      ? []
      : [{ host, key: tailnetAddressKey(host), value: host.tailnetAddress }],
  );
  const endpoints = active
    .filter((host) => host.ssh.host !== "" && !isLoopback(host.ssh.host) && host.ssh.jump === null)
    .map((host) => ({
      host,
      key: "ssh_host",
      value: `${host.ssh.host.toLowerCase()} port ${host.ssh.port}`,
    }));
  const ids = active.flatMap((host) =>
    Object.entries(host.instanceIds).map(([key, id]) => ({ host, key, value: `${key} ${id}` })),
  );
  const urls = active.flatMap((host) =>
    host.url === null ? [] : [{ host, key: "p2p_url", value: host.url }],
  );
  const publicAddresses = active.flatMap((host) =>
    host.publicHost === undefined
      ? []
      : [
          {
            host,
            key: "p2p_public_host",
            value: `${host.publicHost.toLowerCase()} port ${host.publicPort ?? host.port}`,
          },
        ],
  );
  return [
    ...conflicts("duplicate-p2p-address", urls, (value) => `${value} is also the tunnel of`),
    ...conflicts(
      "duplicate-p2p-address",
      publicAddresses,
      (value) => `${value} is also the address of`,
    ),
    ...conflicts("duplicate-tailscale-ip", addresses, (value) => `${value} is also the address of`),
    ...conflicts("duplicate-endpoint", endpoints, (value) => `${value} is also where SSH finds`),
    ...sharedHostKeys(active),
    ...conflicts("duplicate-instance-id", ids, (value) => `${value} is also the instance of`),
    ...sameMachines(hosts),
    ...numberCollisions(hosts),
  ];
}

const isActive = (host: ReadHost): boolean =>
  host.status.kind === "active" && host.p2pEnabled === true;

const hostKeyOf = ({ ssh }: ReadHost): string | undefined =>
  ssh.hostKey?.split(" ").slice(0, 2).join(" ");

/** Returns the values that identify a host's machine, with the most reliable one first. */
function machineClaims(host: ReadHost): Claim[] {
  const { host: address, port, jump } = host.ssh;
  const hasRemoteAddress = address !== "" && (jump !== null || !isLoopback(address));
  const values: [string, string | null | undefined][] = [
    ["ssh_host", hasRemoteAddress ? `${address.toLowerCase()} ${port} ${jump ?? ""}` : null],
    ...Object.entries(host.instanceIds),
    ["tailscale_ip", host.tailnetAddress],
    ["ssh_host_key", hostKeyOf(host)],
  ];
  return values.flatMap(([key, value]) => (value ? [{ host, key, value: `${key} ${value}` }] : []));
}

/** Reports each entry that describes the same machine as another, unless the rules about active hosts report it. */
function sameMachines(hosts: readonly ReadHost[]): Report[] {
  const reports = new Map<string, Report>();
  for (const group of conflictingGroups(hosts.flatMap(machineClaims)).flatMap(splitByHostKey)) {
    const inactive = group.filter(({ host }) => !isActive(host));
    // A host key that several active hosts share comes from their disk image, so it does not identify a machine.
    if (group[0]?.key === "ssh_host_key" && group.length - inactive.length > 1) continue;
    const isBehindJump = group.every(({ host, key }) => key === "ssh_host" && host.ssh.jump);
    // The duplicate-endpoint rule covers active hosts, except for those behind a jump host.
    const toReport = inactive.length === 0 && isBehindJump ? group : inactive;
    for (const { host, key = "" } of toReport) {
      if (reports.has(host.name)) continue;
      const copy = key === "ssh_host_key" ? ", or a copy of its disk" : "";
      reports.set(host.name, {
        code: "same-machine",
        path: ["hosts", host.name, key === "tailscale_ip" ? tailnetAddressKey(host) : key],
        message: `is the same machine as ${nameOtherHosts(group, host)}${copy}`,
        hint: "a machine is one node: keep one entry; a renamed host needs none for its old name",
      });
    }
  }
  return [...reports.values()];
}

/** Splits a group by SSH host key. Providers reuse addresses, so one address with two host keys means two machines. */
function splitByHostKey(group: readonly Claim[]): (readonly Claim[])[] {
  const keys = new Set(group.flatMap(({ host }) => hostKeyOf(host) ?? []));
  if (keys.size <= 1) return [group];
  return conflictingGroups(
    group.map((claim) => ({ ...claim, value: hostKeyOf(claim.host) ?? claim.host.name })),
  );
}

/** Reports hosts with the same key at different addresses. One machine may be reached at several ports. */
function sharedHostKeys(active: readonly ReadHost[]): Report[] {
  const claims = active.flatMap(machineClaims).filter(({ key }) => key === "ssh_host_key");
  return conflictingGroups(claims)
    .filter((group) => new Set(group.map(({ host }) => host.ssh.host.toLowerCase())).size > 1)
    .flatMap((group) =>
      group.map(({ host }) => ({
        code: "duplicate-host-key" as const,
        path: ["hosts", host.name, "ssh_host_key"],
        message: `is also the key of ${nameOtherHosts(group, host)}: whoever controls one of these machines can impersonate the other`,
        hint: `on the machine that was made from the other's disk: fleet trust --renew ${host.name}`,
      })),
    );
}

/** Returns the key of the entry at which a finding about the tailnet address is shown. */
function tailnetAddressKey(host: ReadHost): string {
  return (
    ["tailscale_ip", "ssh_host", "tailscale_ipv6"].find((key) => host.written.get(key)) ??
    "tailscale_ip"
  );
}

/** Returns one report for each host that shares a value with another. */
function conflicts(
  code: FindingCode,
  claims: readonly Claim[],
  text: (value: string) => string,
): Report[] {
  return conflictingGroups(claims).flatMap((group) =>
    group.map(({ host, key, value }) => ({
      code,
      path: ["hosts", host.name, ...(key === undefined ? [] : [key])],
      message: `${text(escapeUnquoted(value))} ${nameOtherHosts(group, host)}`,
    })),
  );
}

/**
 * Reports hosts with the same node number, also those that are not deployed, because other nodes may still remember
 * their numbers.
 */
function numberCollisions(hosts: readonly ReadHost[]): Report[] {
  const claims = hosts.map((host) => ({
    host,
    key: host.number === undefined ? undefined : "p2p_number",
    value: String(host.number ?? hashNumber(host.name)),
  }));
  const taken = new Set(claims.map(({ value }) => Number(value)));
  return conflictingGroups(claims).flatMap((group) => {
    // An explicit number was chosen on purpose, so only the other hosts have to change.
    const hashed = group.filter(({ key }) => key === undefined);
    const toRenumber = hashed.length > 0 ? hashed : group;
    const condition = toRenumber.length > 1 ? ", if this is the newer one" : "";
    return toRenumber.map(({ host, key, value }) => ({
      code: "number-collision" as const,
      path: ["hosts", host.name, ...(key === undefined ? [] : [key])],
      atKey: key === undefined,
      message: `node number ${value} is also the number of ${nameOtherHosts(group, host)}`,
      hint: `write p2p_number: ${freeNumber(host.name, taken)} here${condition}`,
    }));
  });
}

/** Returns a free node number that does not depend on the file's order. */
function freeNumber(name: string, taken: ReadonlySet<number>): number {
  for (let attempt = 2; ; attempt += 1) {
    const number = hashNumber(`${name} ${attempt}`);
    if (!taken.has(number)) return number;
  }
}

/** Groups the claims by value, and returns the groups that have more than one claim. */
function conflictingGroups(claims: readonly Claim[]): Claim[][] {
  const byValue = Map.groupBy(claims, ({ value }) => value);
  return [...byValue.values()].filter((group) => group.length > 1).map(sortedByName);
}

/** Sorts a group once for all its reports, because it can have thousands of hosts in a bad file. */
function sortedByName(group: readonly Claim[]): Claim[] {
  return group.toSorted((a, b) => (a.host.name < b.host.name ? -1 : 1));
}

/**
 * Names the group's other hosts for a message.
 * @param group sorted by name
 */
function nameOtherHosts(group: readonly Claim[], host: ReadHost): string {
  const names = group
    .slice(0, MAX_SHOWN + 1)
    .map((claim) => claim.host.name)
    .filter((name) => name !== host.name)
    .slice(0, MAX_SHOWN);
  const shown = names.map(quote).join(", ");
  const more = group.length - 1 - names.length;
  return more > 0 ? `${shown} and ${more} more` : shown;
}

function escapeUnquoted(value: string): string {
  return quote(value).slice(1, -1);
}
