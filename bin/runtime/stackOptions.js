/**
 * Sets options of the stack's own resource. The SDK registers it without any before it starts the program, so they are
 * added to its request.
 */
const { createRequire } = require("node:module");

const STACK_TYPE = "pulumi:pulumi:Stack";

/**
 * Outputs with lines for every host. After every `up` the CLI would print them in full; with this option it prints
 * their names only. `pulumi stack output` and StackReferences still return the values.
 */
const LONG_OUTPUTS = [
  ...["debt", "hosts", "leftNumbers", "nodeConf", "p2pDiscovery", "recap", "report"],
  ...["tailnet", "tunnels"],
];

/** @param from a file beside which the SDK is installed */
exports.hideLongOutputs = (from) => {
  const resources = createRequire(from)("@pulumi/pulumi/runtime/resource.js");
  const { registerResource } = resources;
  // If another version of the SDK works differently, everything is printed.
  if (typeof registerResource !== "function") return;
  const optionsAt = 8;
  resources.registerResource = (...args) => {
    if (args[2] === STACK_TYPE) args[optionsAt] = { ...args[optionsAt], hideDiffs: LONG_OUTPUTS };
    return registerResource(...args);
  };
};
