/** Warns that the forwarders cut off the callers which the firewall admits to the daemons. Pure. */

import { allowedBySettings, type FirewallSettings } from "../../../hosts/plan/firewall";
import { hostList } from "../../shared/hostList";

const SHOWN_ADDRESSES = 4;

/** Returns the warning for a step that gives these hosts their forwarders, or undefined if they admit nobody else. */
export function outsideCallersWarning(
  firewall: FirewallSettings | null,
  hosts: readonly string[],
): string | undefined {
  const allowed = new Set(
    hosts.flatMap((name) => (firewall ? allowedBySettings(name, firewall) : [])),
  );
  if (allowed.size === 0) return undefined;
  const addresses = hostList([...allowed].sort(), SHOWN_ADDRESSES);
  return `the forwarders cut off the callers in p2p:firewall.allow (${addresses}), because the daemons then listen only on the loopback. Give each caller an SSH key for its request (docs/operate/peers.md#a-caller-outside-the-fleet)`;
}
