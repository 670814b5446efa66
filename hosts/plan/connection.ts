/** Derives the settings for logging in to a host over SSH, including its jump host. */

import { type CheckedInventory, type Host } from "../checkedInventory";
import { isHostAddress, isUserName } from "../fields";
import { type Connection, type Jump } from "./types";

/** Reads `user@host[:port]` (IPv6 in brackets); undefined for other texts. */
export function parseJumpAddress(
  text: string,
): { user: string; host: string; port: number } | undefined {
  const match = /^([^@\s]+)@(?:\[([0-9a-fA-F:.]+)\]|([^:\s]+))(?::(\d{1,5}))?$/.exec(text.trim());
  if (!match) return undefined;
  const user = match[1] ?? "";
  const host = match[2] ?? match[3] ?? "";
  const port = Number(match[4] ?? 22);
  if (!isUserName(user) || !isHostAddress(host) || port < 1 || port > 65_535) return undefined;
  return { user, host, port };
}

/** Resolves `ssh_jump`, first as a host name of the file and then as an address; undefined if it is neither. */
export function findJump(host: Host, fleet: Pick<CheckedInventory, "hosts">): Jump | undefined {
  const text = host.ssh.jump;
  if (text === null) return undefined;
  const named = fleet.hosts.get(text);
  if (named) {
    const { host: address, port, user, keyPath, hostKey } = named.ssh;
    return { name: named.name, host: address, port, user, keyPath, hostKey };
  }
  const address = parseJumpAddress(text);
  return address && { name: null, ...address, keyPath: host.ssh.keyPath, hostKey: null };
}

export function planConnection(host: Host, fleet: Pick<CheckedInventory, "hosts">): Connection {
  const { host: address, port, user, keyPath, hostKey } = host.ssh;
  return { host: address, port, user, keyPath, hostKey, jump: findJump(host, fleet) ?? null };
}
