/**
 * Sets options of the stack's own resource. The SDK registers it without any before it starts the program, so they are
 * added to its request.
 */
const { sdkModule } = require("./sdkModule.js");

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
  const resources = sdkModule(from, "runtime/resource.js");
  const { registerResource } = resources;
  const parameters = /\(([^)]*)\)/.exec(String(registerResource))?.[1].split(/,\s*/) ?? [];
  const [typeAt, optionsAt] = ["t", "opts"].map((name) => parameters.indexOf(name));
  // If another version of the SDK works differently, everything is printed.
  if (typeAt < 0 || optionsAt < 0) return;
  resources.registerResource = (...args) => {
    if (args[typeAt] === STACK_TYPE)
      args[optionsAt] = { ...args[optionsAt], hideDiffs: LONG_OUTPUTS };
    return registerResource(...args);
  };
};
