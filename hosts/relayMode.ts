/** The daemon's own relay mode, which it reads from its copy of the inventory. */

import { isMap, parseDocument } from "yaml";
import { type DeployHostPlan, type FleetPlan } from "./plan/types";

const KEYS = ["nat_blocked", "force_relay_mode"];

const keepsMode = ({ mailboxes, spareMailboxes }: DeployHostPlan): boolean =>
  mailboxes.length === 0 || spareMailboxes === true;

/**
 * Turns relay mode off for nodes that the path forwarders reach over a relay, because every node is an ordinary peer
 * then. In relay mode a daemon exchanges heartbeats with its seeds only, and never with another node in relay mode.
 * @param text a valid inventory
 * @returns the same text where no node is reached over a relay
 */
export function withRelayModes(text: string, plan: Pick<FleetPlan, "hosts">): string {
  const deployed = [...plan.hosts.values()].filter((host) => host.action === "deploy");
  if (deployed.every(keepsMode)) return text;
  const document = parseDocument(text, { merge: true });
  for (const node of deployed) {
    const host = document.getIn(["hosts", node.name], true);
    // Also written where it stays on, because a host may inherit the keys from another one by an anchor.
    if (node.relay && isMap(host)) for (const key of KEYS) host.set(key, keepsMode(node));
  }
  return document.toString({ lineWidth: 0 });
}
