/** Inventories for simulated hosts. */

import { createHash } from "node:crypto";

export type Entry = Record<string, unknown>;

/** Returns a well-formed public key that depends only on the name. */
export function hostKeyOf(name: string): string {
  const head = Buffer.from("\0\0\0\x0bssh-ed25519\0\0\0\x20", "latin1");
  const key = Buffer.concat([head, createHash("sha256").update(name).digest()]);
  return `ssh-ed25519 ${key.toString("base64")}`;
}

/** @param name ends with a number, from which its addresses are made */
export function entryOf(name: string): Entry {
  const number = Number(/\d+$/.exec(name)?.[0]) + (name.startsWith("h") ? 0 : 100);
  return {
    ssh_host: `192.0.2.${number}`,
    ssh_host_key: hostKeyOf(name),
    p2p_public_host: `198.51.100.${number}`,
    ringrift_path: "/srv/r/ai-service",
    p2p_enabled: true,
    status: "ready",
  };
}
