/** Reads the file that `ssh_key` names: a private key, or at least which of the agent's keys it stands for. */

import { createPrivateKey, type KeyObject, sign } from "node:crypto";
import { readFile } from "node:fs/promises";
import { homedir } from "node:os";
import { join } from "node:path";
import { type ParsedKey, utils } from "ssh2";
import { type Certificate, parseCertificate } from "./certificate";
import { encodeStrings, isFido, keyOfLine, WireReader } from "./wire";

export interface UnusableKeyFile {
  readonly kind: "missing" | "unreadable" | "encrypted" | "public" | "fido" | "invalid";
  readonly why: string;
  /** The public key in SSH's wire format; null if neither the file nor a `.pub` file beside it has it. */
  readonly publicKey: Buffer | null;
}

export type KeyFile = { readonly kind: "private"; readonly key: ParsedKey } | UnusableKeyFile;

export const FIDO_KEY = "a FIDO key, which only ssh can use";

/** Replaces `~` in a key's path with the operator's home. */
export function expandHome(path: string): string {
  const home = process.env["HOME"] || homedir();
  return path === "~" || path.startsWith("~/") ? join(home, path.slice(1)) : path;
}

export async function readKeyFile(keyPath: string): Promise<KeyFile> {
  const path = expandHome(keyPath);
  const own = await readFile(path).then(parseKeyFile, notRead);
  if (own.kind === "private" || own.publicKey !== null) return own;
  const beside = await readFile(`${path}.pub`).then(parseKeyFile, notRead);
  return beside.kind === "public" ? { ...own, publicKey: beside.publicKey } : own;
}

/**
 * Reads the certificate that lies beside a key as `KEY-cert.pub`, or that `keyPath` itself names.
 * @param publicKey the key that it has to certify; by default any
 * @returns a text that says why the file cannot be used; undefined if there is no such file
 */
export async function readCertificate(
  keyPath: string,
  publicKey?: Buffer,
): Promise<Certificate | string | undefined> {
  const path = `${keyPath.replace(/(-cert)?\.pub$/, "")}-cert.pub`;
  const label = `the certificate ${path}`;
  const text = await readFile(expandHome(path), "utf8").catch(notRead);
  if (typeof text !== "string")
    return text.kind === "missing" ? undefined : `${label} is not used: ${text.why}`;
  const certificate = parseCertificate(keyOfLine(text), label);
  if (!certificate) return `${path} is not a readable certificate`;
  const fits = publicKey === undefined || certificate.publicKey.equals(publicKey);
  return fits ? certificate : `${label} is for another key`;
}

function notRead({ code }: NodeJS.ErrnoException): UnusableKeyFile {
  if (code === "ENOENT") return { kind: "missing", why: "there is no such file", publicKey: null };
  const why = code === "EACCES" ? "it may not be read" : `it cannot be read (${code})`;
  return { kind: "unreadable", why, publicKey: null };
}

function parseKeyFile(content: Buffer): KeyFile {
  const text = content.toString("latin1");
  const publicKey = embeddedPublicKey(text);
  if (isFido(publicKey ?? keyOfLine(text)))
    return { kind: "fido", why: `it is ${FIDO_KEY}`, publicKey };
  // ssh2 would take the certificate's nonce for the key.
  const certificate = parseCertificate(keyOfLine(text), "");
  if (certificate)
    return { kind: "public", why: "it is a certificate", publicKey: certificate.publicKey };
  const readable = fromOpenSsl(content);
  const parsed = utils.parseKey(readable) as ParsedKey | ParsedKey[] | Error | undefined;
  const key = Array.isArray(parsed) ? parsed[0] : parsed;
  if (key === undefined || key instanceof Error) {
    return /encrypted|passphrase/i.test(key?.message ?? "") || text.includes("BEGIN ENCRYPTED")
      ? { kind: "encrypted", why: "it has a passphrase", publicKey }
      : { kind: "invalid", why: "it is not a readable private key", publicKey };
  }
  return key.isPrivateKey()
    ? { kind: "private", key: signingFast(key) }
    : { kind: "public", why: "it is a public key", publicKey: key.getPublicSSH() };
}

/**
 * Converts a key that OpenSSL reads, as `ssh` does. ssh2 takes neither PKCS #8, which some cloud consoles write, nor a
 * file with other text before the key. Any other content is returned as it is.
 */
function fromOpenSsl(content: Buffer): Buffer | string {
  if (!/-----BEGIN (RSA |EC )?PRIVATE KEY-----/.test(content.toString("latin1"))) return content;
  try {
    const key = createPrivateKey(content);
    if (key.asymmetricKeyType === "ed25519") return inOpenSshFormat(key);
    return key.export({ format: "pem", type: key.asymmetricKeyType === "ec" ? "sec1" : "pkcs1" });
  } catch {
    // It is damaged, has a passphrase, or is of a type that SSH does not use.
    return content;
  }
}

const MAGIC = "openssh-key-v1\0";

/** Writes an Ed25519 key in the only format in which ssh2 reads one (PROTOCOL.key in OpenSSH's source). */
function inOpenSshFormat(key: KeyObject): string {
  const { d = "", x = "" } = key.export({ format: "jwk" });
  const point = Buffer.from(x, "base64url");
  const publicKey = encodeStrings("ssh-ed25519", point);
  const secret = encodeStrings(Buffer.concat([Buffer.from(d, "base64url"), point]), "");
  // Two equal check numbers come first, and the padding fills the last block of eight bytes.
  const section = Buffer.concat([Buffer.alloc(8), publicKey, secret, Buffer.of(1, 2, 3, 4, 5)]);
  const body = Buffer.concat([
    Buffer.from(MAGIC),
    encodeStrings("none", "none", ""),
    Buffer.of(0, 0, 0, 1),
    encodeStrings(publicKey, section),
  ]).toString("base64");
  return `-----BEGIN OPENSSH PRIVATE KEY-----\n${body}\n-----END OPENSSH PRIVATE KEY-----\n`;
}

/**
 * Returns the public key in a private key file. OpenSSH's format has it in clear, also under a passphrase (PROTOCOL.key
 * in its source).
 */
function embeddedPublicKey(text: string): Buffer | null {
  const body = /-----BEGIN OPENSSH PRIVATE KEY-----([^-]+)-----END/.exec(text)?.[1];
  const bytes = Buffer.from(body ?? "", "base64");
  if (bytes.toString("latin1", 0, MAGIC.length) !== MAGIC) return null;
  const reader = new WireReader(bytes.subarray(MAGIC.length));
  try {
    // The cipher, the key derivation and its options, then the number of keys.
    for (let field = 0; field < 3; field += 1) reader.string();
    reader.uint32();
    return reader.string();
  } catch {
    // The file is cut off.
    return null;
  }
}

/**
 * Makes an Ed25519 key sign faster. ssh2 parses it again for every signature, which takes ten times as long as signing.
 */
function signingFast(key: ParsedKey): ParsedKey {
  if (key.type !== "ssh-ed25519") return key;
  const parsed = createPrivateKey(key.getPrivatePEM());
  key.sign = (data) => sign(null, Buffer.from(data), parsed);
  return key;
}
