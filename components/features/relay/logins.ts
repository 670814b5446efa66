/** What a relay that is a broker asks of nodes: passwords and certificates, derived from one secret of the stack. */

import { createHmac } from "node:crypto";
import { type Broker } from "../../../hosts/plan/mailboxes";
import { CERTIFICATE_NAME, relayCertificate, type RelayCertificate } from "./certificate";

function derived(secret: string, purpose: string, ...parts: readonly string[]): Buffer {
  return createHmac("sha256", secret)
    .update(JSON.stringify([`p2p relay ${purpose}`, ...parts]))
    .digest();
}

/**
 * @param generation the node's `p2p_key_generation`
 * @param hostKey the node's SSH key, if another machine has had its name, and so knows the password without that key
 */
export function passwordAt(
  secret: string,
  relay: string,
  node: string,
  generation = 1,
  hostKey?: string,
): string {
  const later = generation === 1 ? [] : [String(generation)];
  const machine = hostKey === undefined ? [] : [`key ${hostKey}`];
  return derived(secret, "password", relay, node, ...later, ...machine)
    .toString("hex")
    .slice(0, 40);
}

export function certificateOf(secret: string, relay: string): Promise<RelayCertificate> {
  return relayCertificate(derived(secret, "certificate", relay));
}

/** How a node logs in at a broker; read by payload/forwarder/relay/brokers.py. */
export interface BrokerLogin {
  readonly url: string;
  /** The only certificate that is trusted there, in PEM, and the name in it; without it a public one is expected. */
  readonly certificate?: string;
  readonly name?: string;
}

/** The URL scheme of each broker's encrypted protocol. */
const SCHEMES = { nats: "tls", redis: "rediss", rabbitmq: "amqps" } as const;

/** @param address `host:port` of the relay, as the node reaches it */
export function loginAt(
  kind: Broker["kind"],
  user: { readonly node: string; readonly password: string },
  address: string,
  { certificate }: RelayCertificate,
): BrokerLogin {
  return {
    url: `${SCHEMES[kind]}://${encodeURIComponent(user.node)}:${user.password}@${address}`,
    certificate,
    name: CERTIFICATE_NAME,
  };
}
