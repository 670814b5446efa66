/** What `fleet init` turns on for RingRift, and how it says so. */

/**
 * `init` contacts no host. An inventory that is there already is the sign of a running fleet, which may have a loop.
 * @returns the value of `p2p:ringrift`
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
