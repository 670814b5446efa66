/** A voter's files for admitting guests; payload/forwarder/join/join_server.py reads them. No other host gets any of them. */

import { createHmac } from "node:crypto";
import { sha256 } from "../../host/digest";
import { EMPTY_PART } from "../../host/hostPart";
import { BASE } from "../../host/names";
import { type HostPart } from "../../host/spec";
import { type Issued } from "../identity/certificates";

export const JOIN_POLICY = `${BASE}/paths/join.json`;
export const JOIN_SECRET = "/etc/ringrift/join-secret";
export const JOIN_IDENTITY = "/etc/ringrift/join-identity.pem";
export const GUEST_ISSUER = "/etc/ringrift/guest-issuer.pem";

export interface JoinPolicy {
  readonly generation: number;
  readonly keysExpire: boolean;
  readonly joinsPerHour: number;
  /** All names of the inventory; no guest gets one of them. */
  readonly inventory: readonly string[];
  /** The result of `joinClients`. */
  readonly clients: readonly string[];
}

export function renderJoinPolicy(policy: JoinPolicy): string {
  return `${JSON.stringify({
    generation: policy.generation,
    keysExpire: policy.keysExpire,
    joinsPerHour: policy.joinsPerHour,
    inventory: policy.inventory.toSorted(),
    secretFile: JOIN_SECRET,
    identityFile: JOIN_IDENTITY,
    issuerFile: GUEST_ISSUER,
    clients: Object.fromEntries(policy.clients.map((text) => [sha256(text), text])),
  })}\n`;
}

export interface JoinSecrets {
  /** The result of `joinSecretOf`. */
  readonly secret: string;
  readonly server: Issued;
  readonly issuer: Issued;
}

/** @param owner the forwarder's user */
export function joinSecretsPart({ secret, server, issuer }: JoinSecrets, owner: string): HostPart {
  const texts = {
    [JOIN_SECRET]: `${secret}\n`,
    [JOIN_IDENTITY]: server.keyPem + server.certificate,
    [GUEST_ISSUER]: issuer.keyPem + issuer.certificate,
  };
  const secrets = Object.entries(texts).map(([path, content]) => {
    const digest = createHmac("sha256", content).update("p2p join file").digest("hex");
    return { path, content, digest: digest.slice(0, 32), owner };
  });
  return { ...EMPTY_PART, secrets };
}
