/** Writes certificates with @peculiar/x509. The package is slow to load, so certificates.ts imports this file on first use. */

import "reflect-metadata";
import { createHash, createPublicKey, type KeyObject, webcrypto } from "node:crypto";
import { AsnConvert } from "@peculiar/asn1-schema";
import * as asn1 from "@peculiar/asn1-x509";
import * as x509 from "@peculiar/x509";
import { type CertificateRequest, type Issuer, type Usage } from "./request";

const ED25519 = { name: "Ed25519" };
/** Certificates do not expire (RFC 5280, 4.1.2.5): the list of nodes decides how long one counts. */
const VALIDITY = {
  notBefore: new Date("2020-01-01T00:00:00Z"),
  notAfter: new Date("9999-12-31T23:59:59Z"),
};

// The library serializes and parses every extension that is made, so those that certificates share are made once.
const { serverAuth, clientAuth } = x509.ExtendedKeyUsage;
const LEAF = [
  new x509.BasicConstraintsExtension(false, undefined, true),
  new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
];
const PEER_USAGE = new x509.ExtendedKeyUsageExtension([serverAuth, clientAuth]);
const SERVER_USAGE = new x509.ExtendedKeyUsageExtension([serverAuth]);

interface Signer {
  readonly key: Promise<webcrypto.CryptoKey>;
  readonly identifier: x509.Extension;
}

const signers = new WeakMap<KeyObject, Signer>();

/** @returns DER; the same request gives the same bytes, because Ed25519 signatures are deterministic */
export async function writeCertificate(request: CertificateRequest): Promise<Buffer> {
  const issuer: Issuer = request.issuer ?? request;
  const signer = signerOf(issuer.key);
  const publicKey = publicKeyOf(request.key);
  const identifiers =
    request.usage.kind === "pinned server"
      ? []
      : [new x509.SubjectKeyIdentifierExtension(keyIdentifier(publicKey)), signer.identifier];
  const certificate = await x509.X509CertificateGenerator.create(
    {
      ...VALIDITY,
      serialNumber: serialNumber(publicKey),
      subject: nameOf(request.name),
      issuer: nameOf(issuer.name),
      publicKey,
      signingKey: await signer.key,
      signingAlgorithm: ED25519,
      extensions: [...extensionsOf(request.usage), ...identifiers],
    },
    webcrypto,
  );
  return Buffer.from(certificate.rawData);
}

function extensionsOf(usage: Usage): x509.Extension[] {
  if (usage.kind === "authority")
    return [
      new x509.BasicConstraintsExtension(true, usage.pathLength, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign, true),
      ...(usage.permittedDomain === undefined ? [] : [nameConstraint(usage.permittedDomain)]),
    ];
  return [
    ...LEAF,
    usage.kind === "peer" ? PEER_USAGE : SERVER_USAGE,
    new x509.SubjectAlternativeNameExtension([{ type: "dns", value: usage.dnsName }]),
  ];
}

function nameConstraint(domain: string): x509.Extension {
  const subtree = new asn1.GeneralSubtree({ base: new asn1.GeneralName({ dNSName: domain }) });
  const constraints = new asn1.NameConstraints({
    permittedSubtrees: new asn1.GeneralSubtrees([subtree]),
  });
  return new x509.Extension(asn1.id_ce_nameConstraints, true, AsnConvert.serialize(constraints));
}

function nameOf(commonName: string): x509.Name {
  return new x509.Name([{ CN: [{ utf8String: commonName }] }]);
}

function publicKeyOf(key: KeyObject): Buffer {
  return createPublicKey(key).export({ type: "spki", format: "der" });
}

/** Returns the first 160 bits of the SHA-256 of the key's 32 bytes (RFC 7093). */
function keyIdentifier(publicKey: Buffer): string {
  return createHash("sha256").update(publicKey.subarray(-32)).digest("hex").slice(0, 40);
}

function serialNumber(publicKey: Buffer): string {
  const serial = createHash("sha256").update(publicKey).digest().subarray(0, 16);
  // Positive, and without a leading zero byte.
  serial[0] = ((serial[0] ?? 0) & 0x3f) | 0x40;
  return serial.toString("hex");
}

function signerOf(key: KeyObject): Signer {
  const known = signers.get(key);
  if (known) return known;
  const der = key.export({ type: "pkcs8", format: "der" });
  const signer = {
    key: webcrypto.subtle.importKey("pkcs8", der, ED25519, false, ["sign"]),
    identifier: new x509.AuthorityKeyIdentifierExtension(keyIdentifier(publicKeyOf(key))),
  };
  signers.set(key, signer);
  return signer;
}
