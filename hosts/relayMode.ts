/** The daemon's own relay mode, which it reads from its copy of the inventory. */

import { isMap, parseDocument } from "yaml";
import { type FleetPlan } from "./plan/types";

const KEYS = ["nat_blocked", "force_relay_mode"];

/**
 * Turns relay mode off for nodes that the path forwarders reach over a relay, because every node is an ordinary peer
 * then. In relay mode a daemon exchanges heartbeats with its seeds only, and never with another node in relay mode.
 * @param text a valid inventory
 * @returns the same text where no node is reached over a relay
 */
export function withRelayModes(text: string, plan: Pick<FleetPlan, "hosts">): string {
  const deployed = [...plan.hosts.values()].filter((host) => host.action === "deploy");
  if (deployed.every(({ mailboxes }) => mailboxes.length === 0)) return text;
  const document = parseDocument(text, { merge: true });
  for (const { name, relay, mailboxes } of deployed) {
    const host = document.getIn(["hosts", name], true);
    // Also written where it stays on, because a host may inherit the keys from another one by an anchor.
    if (relay && isMap(host)) for (const key of KEYS) host.set(key, mailboxes.length === 0);
  }
  return document.toString({ lineWidth: 0 });
}
