/**
 * A paused host keeps its certificate, device and tunnel, but a commit does not say whether it was ever deployed. Its
 * pinned SSH key is taken as the sign that it was. Pure.
 */

import { parseDocument } from "yaml";
import { type Host } from "../../../hosts/checkedInventory";
import { hostBodies } from "../../../hosts/inventoryCopy";
import { isGoneWord } from "../../../hosts/status";

/** These statuses say that the host has not run a daemon yet. */
const NOT_YET = ["setup", "pending_setup", "proxy_only"];

/** Returns whether a run can have deployed a host that is off now. */
export const mayHaveRun = (host: Host | undefined): boolean =>
  Boolean(host?.ssh.hostKey) && !NOT_YET.includes(host?.status.word ?? "");

const isPaused = (host: Host | undefined): boolean =>
  host?.p2pEnabled === true &&
  host.status.kind === "inactive" &&
  !isGoneWord(host.status.word) &&
  mayHaveRun(host);

/** Returns the inventory as it was before its hosts were paused, or undefined if none is. */
export function beforePauses(text: string, hosts: ReadonlyMap<string, Host>): string | undefined {
  if (!hosts.values().some(isPaused)) return undefined;
  const document = parseDocument(text, { merge: true });
  for (const [name, body] of hostBodies(document)) {
    const host = hosts.get(name);
    // The others get their own status, or they could inherit the new one through an anchor.
    if (host?.status.kind === "inactive")
      body.set("status", isPaused(host) ? "ready" : host.status.word);
  }
  return document.toString({ lineWidth: 0 });
}
