/** Finds out where a daemon can be reached, from the actual listeners and firewall rules on its host. */

import { isLoopback } from "../../../hosts/checkedInventory";
import { isNodeAddress } from "../../../hosts/plan/number";
import { type Facts } from "../../host/facts";

export type Bound = "not bound" | "loopback" | "all, firewalled" | "all, exposed";

/** Returns how the daemon's port is bound and guarded. */
export function boundOf(facts: Pick<Facts, "listening" | "firewall">, port: number): Bound {
  // A path forwarder listens on the same port, at the loopback addresses of the other nodes.
  const addresses = facts.listening.filter(
    (socket) => socket.port === port && !isNodeAddress(socket.address),
  );
  if (addresses.length === 0) return "not bound";
  if (addresses.every(({ address }) => isLoopback(address))) return "loopback";
  return facts.firewall?.state === "intact" ? "all, firewalled" : "all, exposed";
}
