/**
 * Gives each node a number, and from it a loopback address that stands for the node on every host. The number is a hash
 * of the name by default, so adding or removing other hosts does not change it.
 */

import { createHash } from "node:crypto";
import { isIPv4 } from "node:net";

/** 127.64.0.0/10 has 2^22 addresses. The first and the last stay unused. */
export const LARGEST_NUMBER = 2 ** 22 - 2;

/** Derives a number from 1 to 4194302 from the SHA-256 of the name. */
export function hashNumber(name: string): number {
  return (createHash("sha256").update(name).digest().readUInt32BE(0) % LARGEST_NUMBER) + 1;
}

/** Returns the node's address in 127.64.0.0/10, which is the same on every host. */
export function loopbackAddress(number: number): string {
  return `127.${64 + (number >> 16)}.${(number >> 8) & 255}.${number & 255}`;
}

/** The local forwarder passes connections to this address on to the URL that the voters share. No node has number 0. */
export const ENTRY_PEER = `${loopbackAddress(0)}:8770`;

/** Returns whether the address is in 127.64.0.0/10. */
export function isNodeAddress(address: string): boolean {
  const [first, second = 0] = address.split(".").map(Number);
  return isIPv4(address) && first === 127 && second >= 64 && second <= 127;
}

/** Returns the host's number from the file, else the hash of its name. */
export function numberOf(host: {
  readonly name: string;
  readonly number: number | undefined;
}): number {
  return host.number ?? hashNumber(host.name);
}

export function loopbackOf(host: Parameters<typeof numberOf>[0]): string {
  return loopbackAddress(numberOf(host));
}
