/** What a certificate is made from. */

import { type KeyObject } from "node:crypto";

export type Usage =
  /** Signs certificates. `pathLength`: how many authorities may follow below it. */
  | { readonly kind: "authority"; readonly pathLength: number; readonly permittedDomain?: string }
  /** A TLS server and client. */
  | { readonly kind: "peer"; readonly dnsName: string }
  | { readonly kind: "server"; readonly dnsName: string }
  /** A self-signed server whose clients trust this very certificate. It has no key identifiers. */
  | { readonly kind: "pinned server"; readonly dnsName: string };

export interface Issuer {
  /** The subject's common name, at most 64 characters. */
  readonly name: string;
  /** Private Ed25519 key. */
  readonly key: KeyObject;
}

export interface CertificateRequest extends Issuer {
  readonly usage: Usage;
  /** @default self-signed */
  readonly issuer?: Issuer;
}
