/** Describes what `fleet init` turns on for RingRift. */

/**
 * Says whether `init` turns on the training loop. It contacts no host, so it takes an existing inventory for the sign of
 * a running fleet, which may have a loop already.
 */
export function describePreset(hasLoop: boolean): string {
  return hasLoop
    ? "p2p:ringrift has turned on the training loop on the leader. `npx fleet plan` shows what that stands for."
    : "The training loop is off, because the inventory was there already, and its fleet may run one. If it runs none, set p2p:ringrift to true.";
}
