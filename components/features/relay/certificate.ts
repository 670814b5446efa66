/** A relay's own certificate: derived from a secret, so that every run makes the same one and nobody has to sign it. */

import { issue } from "../identity/certificates";
import { keyFromSeed } from "../identity/keys";

/**
 * Every relay's certificate has this name. The certificate itself identifies the relay, because no other one is trusted
 * there.
 */
export const CERTIFICATE_NAME = "p2p-relay";

export interface RelayCertificate {
  /** The certificate and its key, in PEM. */
  readonly certificate: string;
  readonly key: string;
}

/** @param seed 32 bytes that nobody else knows */
export async function relayCertificate(seed: Buffer): Promise<RelayCertificate> {
  const { certificate, keyPem } = await issue({
    name: CERTIFICATE_NAME,
    key: keyFromSeed(seed),
    usage: { kind: "pinned server", dnsName: CERTIFICATE_NAME },
  });
  return { certificate, key: keyPem };
}
