/** A relay's own certificate: derived from a secret, so that every run makes the same one and nobody has to sign it. */

import { createHash, createPrivateKey, createPublicKey, sign } from "node:crypto";

/** The name in every certificate: which relay it is, the certificate itself says, because no other one is trusted there. */
export const CERTIFICATE_NAME = "p2p-relay";

export interface RelayCertificate {
  /** PEM. */
  readonly certificate: string;
  readonly key: string;
}

/** An Ed25519 key in PKCS #8 (RFC 8410), before its 32 bytes. */
const KEY_HEAD = Buffer.from("302e020100300506032b657004220420", "hex");
const ED25519 = sequence(oid("2b6570"));
const COMMON_NAME = oid("550403");
/** From 2020 on, without an end (RFC 5280, 4.1.2.5): another secret is what replaces it. */
const VALIDITY = sequence(der(0x17, ascii("200101000000Z")), der(0x18, ascii("99991231235959Z")));

/** @param seed 32 bytes that nobody else knows */
export function relayCertificate(seed: Buffer): RelayCertificate {
  const key = createPrivateKey({
    key: Buffer.concat([KEY_HEAD, seed]),
    format: "der",
    type: "pkcs8",
  });
  const publicKey = createPublicKey(key).export({ type: "spki", format: "der" });
  const name = sequence(der(0x31, sequence(COMMON_NAME, der(0x0c, Buffer.from(CERTIFICATE_NAME)))));
  // The first bit would make it negative, a first zero byte would be left out.
  const serial = createHash("sha256").update(publicKey).digest().subarray(0, 16);
  serial[0] = ((serial[0] ?? 0) & 0x3f) | 0x40;
  const body = sequence(
    der(0xa0, der(0x02, Buffer.from([2]))),
    der(0x02, serial),
    ...[ED25519, name, VALIDITY, name, publicKey],
    der(0xa3, sequence(...extensions())),
  );
  const signature = der(0x03, Buffer.from([0]), sign(null, body, key));
  const text = sequence(body, ED25519, signature).toString("base64");
  const lines = text.match(/.{1,64}/g) ?? [];
  return {
    certificate: `-----BEGIN CERTIFICATE-----\n${lines.join("\n")}\n-----END CERTIFICATE-----\n`,
    key: key.export({ type: "pkcs8", format: "pem" }).toString(),
  };
}

function extensions(): Buffer[] {
  const critical = der(0x01, Buffer.from([0xff]));
  return [
    // It signs nothing but itself, and may only serve.
    sequence(oid("551d13"), critical, der(0x04, sequence())),
    sequence(oid("551d0f"), critical, der(0x04, der(0x03, Buffer.from([7, 0x80])))),
    sequence(oid("551d25"), der(0x04, sequence(oid("2b06010505070301")))),
    sequence(oid("551d11"), der(0x04, sequence(der(0x82, ascii(CERTIFICATE_NAME))))),
  ];
}

function ascii(text: string): Buffer {
  return Buffer.from(text, "latin1");
}

function oid(hex: string): Buffer {
  return der(0x06, Buffer.from(hex, "hex"));
}

function sequence(...parts: readonly Buffer[]): Buffer {
  return der(0x30, ...parts);
}

/** Tag, length and content (X.690). */
function der(tag: number, ...parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  const size = content.length;
  const length = size < 0x80 ? [size] : size < 0x100 ? [0x81, size] : [0x82, size >> 8, size & 255];
  return Buffer.concat([Buffer.from([tag, ...length]), content]);
}
