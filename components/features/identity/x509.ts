/** Writes certificates with @peculiar/asn1-x509. The package is slow to load, so certificates.ts imports this file on first use. */

import { createHash, type KeyObject, sign } from "node:crypto";
import { AsnConvert, OctetString } from "@peculiar/asn1-schema";
import * as x509 from "@peculiar/asn1-x509";
import { type CertificateRequest, type Usage } from "./request";

const ED25519 = new x509.AlgorithmIdentifier({ algorithm: "1.3.101.112" });
const COMMON_NAME = "2.5.4.3";
/** Certificates do not expire (RFC 5280, 4.1.2.5): the list of nodes decides how long one counts. */
const VALIDITY = new x509.Validity({
  notBefore: new Date("2020-01-01T00:00:00Z"),
  notAfter: new Date("9999-12-31T23:59:59Z"),
});

function extension(extnID: string, value: object, critical = false): x509.Extension {
  const extnValue = new OctetString(AsnConvert.serialize(value));
  return new x509.Extension({ extnID, critical, extnValue });
}

const constraints = (limits: Partial<x509.BasicConstraints>): x509.Extension =>
  extension(x509.id_ce_basicConstraints, new x509.BasicConstraints(limits), true);
const keyUsage = (flags: x509.KeyUsageFlags): x509.Extension =>
  extension(x509.id_ce_keyUsage, new x509.KeyUsage(flags), true);
const purposes = (...ids: string[]): x509.Extension =>
  extension(x509.id_ce_extKeyUsage, new x509.ExtendedKeyUsage(ids));

// Every node's certificate has these extensions, so they are serialized once.
const LEAF = [constraints({ cA: false }), keyUsage(x509.KeyUsageFlags.digitalSignature)];
const PEER_USAGE = purposes(x509.id_kp_serverAuth, x509.id_kp_clientAuth);
const SERVER_USAGE = purposes(x509.id_kp_serverAuth);

/** @returns DER; the same request gives the same bytes, because Ed25519 signatures are deterministic */
export function writeCertificate(request: CertificateRequest): Buffer {
  const { name, key, usage, issuer = request } = request;
  const subjectPublicKeyInfo = new x509.SubjectPublicKeyInfo({
    algorithm: ED25519,
    subjectPublicKey: publicKeyOf(key).buffer,
  });
  const tbsCertificate = new x509.TBSCertificate({
    version: x509.Version.v3,
    serialNumber: serialNumber(subjectPublicKeyInfo),
    signature: ED25519,
    issuer: nameOf(issuer.name),
    validity: VALIDITY,
    subject: nameOf(name),
    subjectPublicKeyInfo,
    extensions: new x509.Extensions([
      ...extensionsOf(usage),
      ...(usage.kind === "pinned server" ? [] : keyIdentifiers(key, issuer.key)),
    ]),
  });
  const signature = sign(null, Buffer.from(AsnConvert.serialize(tbsCertificate)), issuer.key);
  const certificate = new x509.Certificate({
    tbsCertificate,
    signatureAlgorithm: ED25519,
    signatureValue: new Uint8Array(signature).buffer,
  });
  return Buffer.from(AsnConvert.serialize(certificate));
}

function extensionsOf(usage: Usage): x509.Extension[] {
  if (usage.kind === "authority")
    return [
      constraints({ cA: true, pathLenConstraint: usage.pathLength }),
      keyUsage(x509.KeyUsageFlags.keyCertSign),
      ...(usage.permittedDomain === undefined ? [] : [nameConstraint(usage.permittedDomain)]),
    ];
  const names = new x509.SubjectAlternativeName([new x509.GeneralName({ dNSName: usage.dnsName })]);
  return [
    ...LEAF,
    usage.kind === "peer" ? PEER_USAGE : SERVER_USAGE,
    extension(x509.id_ce_subjectAltName, names),
  ];
}

function nameConstraint(domain: string): x509.Extension {
  const subtree = new x509.GeneralSubtree({ base: new x509.GeneralName({ dNSName: domain }) });
  const permittedSubtrees = new x509.GeneralSubtrees([subtree]);
  return extension(
    x509.id_ce_nameConstraints,
    new x509.NameConstraints({ permittedSubtrees }),
    true,
  );
}

function keyIdentifiers(subject: KeyObject, issuer: KeyObject): x509.Extension[] {
  const keyIdentifier = new x509.KeyIdentifier(identifierOf(issuer));
  return [
    extension(
      x509.id_ce_subjectKeyIdentifier,
      new x509.SubjectKeyIdentifier(identifierOf(subject)),
    ),
    extension(
      x509.id_ce_authorityKeyIdentifier,
      new x509.AuthorityKeyIdentifier({ keyIdentifier }),
    ),
  ];
}

function nameOf(utf8String: string): x509.Name {
  const value = new x509.AttributeValue({ utf8String });
  const attribute = new x509.AttributeTypeAndValue({ type: COMMON_NAME, value });
  return new x509.Name([new x509.RelativeDistinguishedName([attribute])]);
}

const publicKeyOf = (key: KeyObject): Uint8Array<ArrayBuffer> =>
  new Uint8Array(Buffer.from(key.export({ format: "jwk" }).x ?? "", "base64url"));

const digestOf = (bytes: Uint8Array, length: number): Uint8Array<ArrayBuffer> =>
  new Uint8Array(createHash("sha256").update(bytes).digest().subarray(0, length));

/** Returns the first 160 bits of the SHA-256 of the key's 32 bytes (RFC 7093). */
const identifierOf = (key: KeyObject): ArrayBuffer => digestOf(publicKeyOf(key), 20).buffer;

function serialNumber(key: x509.SubjectPublicKeyInfo): ArrayBuffer {
  const serial = digestOf(new Uint8Array(AsnConvert.serialize(key)), 16);
  // Positive, and without a leading zero byte.
  serial[0] = ((serial[0] ?? 0) & 0x3f) | 0x40;
  return serial.buffer;
}
