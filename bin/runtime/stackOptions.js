/**
 * Sets options of the stack's own resource. The SDK registers it without any before it starts the program, so they are
 * added to its request.
 */
const { sdkModule } = require("./sdkModule.js");

const STACK_TYPE = "pulumi:pulumi:Stack";
/** These are positions among the arguments of the SDK's `registerResource`. */
const [TYPE_AT, OPTIONS_AT] = [2, 8];

/**
 * These outputs grow with the fleet, or are only for programs. After every `up` the CLI would print them in full; with this option it prints
 * their names only. `pulumi stack output` and StackReferences still return the values. `npm run docs` writes the list.
 */
const { hidden: LONG_OUTPUTS, packed } = require("../../components/fleet/state/outputLists.json");

const isPreview = () => process.env.PULUMI_NODEJS_DRY_RUN === "true";

/** A preview prints only the outputs that change, so it need hide only the longest. The CLI marks those as changed. */
const hiddenOutputs = () => LONG_OUTPUTS.filter((key) => !isPreview() || packed.includes(key));

/**
 * Returns whether this is a preview whose outputs only a person reads. The CLI marks every hidden output with `~`, changed
 * or not, but leaves out those that are unknown.
 */
function isPreviewForPerson() {
  if (!isPreview()) return false;
  try {
    const { bundle } = require("./bundle.js");
    return require(bundle("components/fleet/common/previewReader.ts")).isForPerson();
  } catch {
    return false;
  }
}

/** Makes the long outputs of the stack unknown, and returns false if this version of the SDK does not allow that. */
function leaveLongOutputsUnknown(from, resources) {
  const { registerResourceOutputs } = resources;
  const { unknownValue } = sdkModule(from, "runtime/rpc.js");
  if (typeof registerResourceOutputs !== "function" || unknownValue === undefined) return false;
  resources.registerResourceOutputs = (resource, outputs) => {
    const long = resource.__pulumiType === STACK_TYPE ? LONG_OUTPUTS : [];
    const unknown = long
      .filter((key) => outputs?.[key] !== undefined)
      .map((key) => [key, unknownValue]);
    const shown = unknown.length === 0 ? outputs : { ...outputs, ...Object.fromEntries(unknown) };
    return registerResourceOutputs(resource, shown);
  };
  return true;
}

/** @param from a file beside which the SDK is installed */
exports.hideLongOutputs = (from) => {
  const resources = sdkModule(from, "runtime/resource.js");
  const { registerResource } = resources;
  resources.registerResource = (...args) => {
    // If another version of the SDK passes other arguments, everything is printed.
    const isStack = args[TYPE_AT] === STACK_TYPE && args[OPTIONS_AT]?.constructor === Object;
    if (isStack && !(isPreviewForPerson() && leaveLongOutputsUnknown(from, resources)))
      args[OPTIONS_AT] = { ...args[OPTIONS_AT], hideDiffs: hiddenOutputs() };
    return registerResource(...args);
  };
};
