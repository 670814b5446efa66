/** Deterministic certificates: every run makes the same bytes, so they need no state and cause no diff. */

import { createHash } from "node:crypto";
import { withoutComment } from "../../fleet/membership/certificates";
import { deriveBytes, deriveKey } from "./keys";
import { type CertificateRequest, type Issuer } from "./request";

export interface Issued extends Issuer {
  /** The certificate in PEM. */
  readonly certificate: string;
  /** The private key, PKCS #8 in PEM. */
  readonly keyPem: string;
  /** SHA-256 of the certificate's DER, in hex. */
  readonly fingerprint: string;
}

export async function issue(request: CertificateRequest): Promise<Issued> {
  const { writeCertificate } = await import("./x509");
  const der = writeCertificate(request);
  const lines = der.toString("base64").match(/.{1,64}/g) ?? [];
  return {
    name: request.name,
    key: request.key,
    certificate: `-----BEGIN CERTIFICATE-----\n${lines.join("\n")}\n-----END CERTIFICATE-----\n`,
    keyPem: request.key.export({ type: "pkcs8", format: "pem" }).toString(),
    fingerprint: createHash("sha256").update(der).digest("hex"),
  };
}

/** One line of `p2p:identitySecret`, and the root that is derived from it. */
export interface Authority {
  readonly secret: string;
  readonly root: Issued;
}

export async function authorityOf(secret: string): Promise<Authority> {
  const key = deriveKey(secret, "root");
  // Two roots are trusted while one is replaced, and OpenSSL finds a root by its name.
  const tag = createHash("sha256").update(key.export({ format: "jwk" }).x ?? "");
  const name = `p2p root ${tag.digest("hex").slice(0, 16)}`;
  return { secret, root: await issue({ name, key, usage: { kind: "authority", pathLength: 1 } }) };
}

export interface NodeRequest {
  readonly name: string;
  readonly number: number;
  /** The pinned SSH host key, so that another machine under an old name gets another key. */
  readonly hostKey: string | null;
  /** `p2p_key_generation`. */
  readonly generation: number;
}

export function nodeCertificate({ secret, root }: Authority, node: NodeRequest): Promise<Issued> {
  // Node IDs need not be DNS labels.
  const dnsName = `n${node.number}.node.p2p.internal`;
  const key = deriveKey(secret, ...keyLabel(node));
  return issue({ name: dnsName, key, issuer: root, usage: { kind: "peer", dnsName } });
}

/** Returns texts that change whenever the node's certificate would. They are far quicker to make, and enough for a comparison. */
export function certificatePlaceholder(
  { secret, root }: Authority,
  node: NodeRequest,
): Promise<Issued> {
  const digest = deriveBytes(secret, ...keyLabel(node), node.number).toString("hex");
  return Promise.resolve({ ...root, certificate: digest, keyPem: digest, fingerprint: digest });
}

function keyLabel({ name, hostKey, generation }: NodeRequest): (string | number)[] {
  return ["node", name, withoutComment(hostKey), generation];
}
