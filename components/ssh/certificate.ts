/** OpenSSH's user certificates (PROTOCOL.certkeys in its source), and why a host may refuse one. Pure. */

import { type ParsedKey } from "ssh2";
import { clean } from "../shared/untrusted";
import { encodeStrings, WireReader } from "./wire";

export interface Certificate {
  /** Its name in messages, such as `the certificate ~/.ssh/id_ed25519-cert.pub`. */
  readonly label: string;
  readonly type: string;
  readonly bytes: Buffer;
  /** The key that it certifies, in SSH's wire format. */
  readonly publicKey: Buffer;
  readonly isForUser: boolean;
  /** The logins for which it was issued. */
  readonly principals: readonly string[];
  /** The start and the end of its validity, in milliseconds since 1970. */
  readonly validFrom: number;
  readonly validUntil: number;
}

/** A key that signs as usual, but in whose place the host is shown the certificate. */
export interface CertifiedKey extends ParsedKey {
  readonly certificate: Certificate;
}

export const CERTIFICATE_SUFFIX = "-cert-v01@openssh.com";

/** The number of fields of each type's public key. */
const KEY_FIELDS = new Map([
  ["ssh-ed25519", 1],
  ["ssh-rsa", 2],
  ["ecdsa-sha2-nistp256", 2],
  ["ecdsa-sha2-nistp384", 2],
  ["ecdsa-sha2-nistp521", 2],
]);
const USER_CERTIFICATE = 1;

/** @returns undefined if the bytes are damaged, or no certificate of a key that ssh2 can use */
export function parseCertificate(bytes: Buffer, label: string): Certificate | undefined {
  const reader = new WireReader(bytes);
  try {
    const type = reader.string().toString();
    const keyType = type.slice(0, -CERTIFICATE_SUFFIX.length);
    const length = KEY_FIELDS.get(keyType);
    if (!type.endsWith(CERTIFICATE_SUFFIX) || length === undefined) return undefined;
    // The nonce.
    reader.string();
    const publicKey = encodeStrings(keyType, ...Array.from({ length }, () => reader.string()));
    // The serial number.
    reader.uint64();
    const isForUser = reader.uint32() === USER_CERTIFICATE;
    // The name under which sshd logs it.
    reader.string();
    const names = new WireReader(reader.string());
    const principals: string[] = [];
    while (names.rest.length > 0) principals.push(names.string().toString());
    const [validFrom, validUntil] = [reader.uint64() * 1000, reader.uint64() * 1000];
    // The options, the extensions, a reserved field, and the authority's key and signature are for the host to check.
    for (let field = 0; field < 5; field += 1) reader.string();
    return { label, type, bytes, publicKey, isForUser, principals, validFrom, validUntil };
  } catch {
    return undefined;
  }
}

export function certified(key: ParsedKey, certificate: Certificate): CertifiedKey {
  return Object.assign(Object.create(key) as ParsedKey, { certificate });
}

/** Returns why no host accepts the certificate at this time; undefined if it is valid. */
export function whyInvalid(certificate: Certificate, now: number): string | undefined {
  const { label, isForUser, validFrom, validUntil } = certificate;
  if (!isForUser) return `${label} is for a host, not for a user`;
  if (now >= validUntil) return `${label} expired at ${timeOf(validUntil)}`;
  if (now < validFrom) return `${label} is not valid before ${timeOf(validFrom)}`;
  return undefined;
}

/** Returns the likely reason for which a host has refused the certificate. */
export function whyRefused(certificate: Certificate, user: string, now: number): string {
  const { label, principals } = certificate;
  // A host can map other principals to a login, so this is no fault until it refuses.
  const isForOthers = principals.length > 0 && !principals.includes(user);
  return (
    whyInvalid(certificate, now) ??
    (isForOthers
      ? `${label} is for ${clean(principals.join(", "))}, not for ${user}`
      : `the host does not accept ${label}`)
  );
}

function timeOf(milliseconds: number): string {
  const time = new Date(Math.min(milliseconds, Date.UTC(9999, 0)));
  return `${time.toISOString().slice(0, 16).replace("T", " ")} UTC`;
}
