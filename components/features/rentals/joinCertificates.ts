/** What voters need to admit guests. All of it is derived from the first line of `p2p:identitySecret`. */

import { sha256 } from "../../host/digest";
import { type Authority, issue, type Issued } from "../identity/certificates";
import { deriveKey } from "../identity/keys";

/** The name that the join client requires of its server. */
const JOIN_NAME = "join.p2p.internal";
/** An issuer's certificates are valid only below this name, so it cannot make a member or a join server. */
const GUEST_DOMAIN = "guest.p2p.internal";

export function joinCertificate({ secret, root }: Authority): Promise<Issued> {
  const usage = { kind: "server", dnsName: JOIN_NAME } as const;
  return issue({ name: JOIN_NAME, key: deriveKey(secret, "join server"), issuer: root, usage });
}

/**
 * Issues a voter's certificate for signing guests' certificates. Forwarders recognize it by its name.
 * @param voter fingerprint of the voter's node certificate, so that both are replaced together
 */
export function guestIssuer({ secret, root }: Authority, voter: string): Promise<Issued> {
  return issue({
    name: `p2p guests ${sha256(voter).slice(0, 32)}`,
    key: deriveKey(secret, "guest issuer", voter),
    issuer: root,
    usage: { kind: "authority", pathLength: 0, permittedDomain: GUEST_DOMAIN },
  });
}
