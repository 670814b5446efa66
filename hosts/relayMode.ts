/** Sets the daemon's built-in relay mode in the copy of the inventory that the daemon reads. */

import { isMap, parseDocument } from "yaml";
import { type DeployHostPlan, type FleetPlan } from "./plan/types";

const RELAY_MODE_KEYS = ["nat_blocked", "force_relay_mode"];

/**
 * Returns whether the node's relay mode stays as written, because it does not depend on its forwarder's relays
 * (mailboxes).
 */
const keepsRelayMode = ({ mailboxes, spareMailboxes }: DeployHostPlan): boolean =>
  mailboxes.length === 0 || spareMailboxes === true;

/**
 * Turns relay mode off for nodes whose forwarders already relay their traffic, so that their daemons act as ordinary
 * peers. In relay mode, a daemon exchanges heartbeats only with its seeds, and never with another node in that mode.
 * @param text a valid inventory
 * @returns the edited inventory, or the same text if no node is affected
 */
export function withRelayModes(text: string, plan: Pick<FleetPlan, "hosts">): string {
  const deployed = [...plan.hosts.values()].filter((host) => host.action === "deploy");
  if (deployed.every(keepsRelayMode)) return text;
  const document = parseDocument(text, { merge: true });
  for (const node of deployed) {
    const host = document.getIn(["hosts", node.name], true);
    // The keys are written even if the mode stays on, because the host could inherit `false` through a YAML anchor.
    if (node.relay && isMap(host))
      for (const key of RELAY_MODE_KEYS) host.set(key, keepsRelayMode(node));
  }
  return document.toString({ lineWidth: 0 });
}
