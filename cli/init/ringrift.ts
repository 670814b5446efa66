/** Decides what `fleet init` turns on for RingRift, and describes it. */

/**
 * Returns the value of `p2p:ringrift`. `init` contacts no host, so it takes an existing inventory for the sign of a
 * running fleet, which may have a training loop already.
 */
export function presetFor(hasInventory: boolean): true | { readonly loop: false } {
  return hasInventory ? { loop: false } : true;
}

export function describePreset(preset: ReturnType<typeof presetFor>): string[] {
  const copies = "copies of games, models and training files, which need the path forwarders";
  const shown = "`npx fleet plan` shows what that stands for.";
  if (preset === true)
    return [`p2p:ringrift has turned on the training loop on the leader, and ${copies}. ${shown}`];
  return [
    `p2p:ringrift has turned on ${copies}. ${shown}`,
    "The training loop is off (loop: false), because the inventory was there already, and its fleet may run one. If it runs none, set p2p:ringrift to true.",
  ];
}
