/** Host keys: parsing, comparison, fingerprints. */

import { createHash } from "node:crypto";

export interface HostKey {
  readonly type: string;
  /** The key as in the protocol (RFC 4253, 6.6). */
  readonly bytes: Buffer;
}

/** Returns the type in the key's first field; empty if the bytes are not a key. */
function typeOf(bytes: Buffer): string {
  if (bytes.length < 4) return "";
  const length = bytes.readUInt32BE(0);
  return length <= bytes.length - 4 ? bytes.toString("latin1", 4, 4 + length) : "";
}

/** Reads `ssh-ed25519 AAAA…`; undefined if the text is not a key, or its type differs from that in its bytes. */
export function parseHostKey(text: string): HostKey | undefined {
  const [type = "", body = ""] = text.trim().split(/\s+/);
  const bytes = Buffer.from(body, "base64");
  return type !== "" && typeOf(bytes) === type ? { type, bytes } : undefined;
}

/** Reads a key that a server has presented. */
export function hostKeyFromWire(bytes: Buffer): HostKey {
  return { type: typeOf(bytes), bytes: Buffer.from(bytes) };
}

export function formatHostKey({ type, bytes }: HostKey): string {
  return `${type} ${bytes.toString("base64")}`;
}

/** Returns the key's fingerprint in OpenSSH's format: `SHA256:` and unpadded base64. */
export function fingerprint({ bytes }: HostKey): string {
  return `SHA256:${createHash("sha256").update(bytes).digest("base64").replace(/=+$/, "")}`;
}

/** Returns the signature algorithms that make a server present its key of this type. */
export function algorithmsOf(type: string): readonly string[] {
  return type === "ssh-rsa" ? ["rsa-sha2-512", "rsa-sha2-256"] : [type];
}
