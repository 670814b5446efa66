/** SSH keys for the lab, derived from their names: stored state refers to them, and none has to be committed. */

import { createHash, createPrivateKey } from "node:crypto";
import { type KeyPair } from "../../lab/fleet/keys";

const TYPE = "ssh-ed25519";
/** What precedes the seed in PKCS #8 (RFC 8410). */
const PKCS8 = Buffer.from("302e020100300506032b657004220420", "hex");

/** Anybody can compute these keys. */
export function testKey(name: string): KeyPair {
  const seed = createHash("sha256").update(`p2p-fleet, for tests only: ${name}`).digest();
  const der = Buffer.concat([PKCS8, seed]);
  const { x = "" } = createPrivateKey({ key: der, format: "der", type: "pkcs8" }).export({
    format: "jwk",
  });
  const point = Buffer.from(x, "base64url");
  const blob = fields(TYPE, point);
  // The format is in PROTOCOL.key of OpenSSH's source: two check numbers, the key, a comment, and padding.
  const key = Buffer.concat([Buffer.alloc(8), blob, fields(Buffer.concat([seed, point]), "")]);
  const padding = Buffer.from([1, 2, 3, 4, 5, 6, 7].slice(0, -key.length & 7));
  const file = Buffer.concat([
    Buffer.from("openssh-key-v1\0"),
    fields("none", "none", ""),
    uint32(1),
    fields(blob, Buffer.concat([key, padding])),
  ]);
  const lines = file.toString("base64").replace(/.{1,70}/g, "$&\n");
  const label = "OPENSSH PRIVATE KEY";
  return {
    private: `-----BEGIN ${label}-----\n${lines}-----END ${label}-----\n`,
    public: `${TYPE} ${blob.toString("base64")}`,
  };
}

function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

function fields(...values: readonly (string | Buffer)[]): Buffer {
  return Buffer.concat(values.flatMap((one) => [uint32(one.length), Buffer.from(one)]));
}
