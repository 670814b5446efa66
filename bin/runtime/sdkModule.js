const { createRequire } = require("node:module");

/**
 * One of the Pulumi SDK's own files. What this folder changes in them only saves time or output, so it is left out with a
 * version that lacks the file. What a run depends on is in components/fleet/resources/sdk.ts.
 * @param {string} from a file beside which the SDK is installed
 * @param {string} name path in the SDK's package
 * @returns its exports; empty if there is no such file
 */
exports.sdkModule = (from, name) => {
  const near = createRequire(from);
  let file;
  try {
    file = near.resolve(`@pulumi/pulumi/${name}`);
  } catch {
    return {};
  }
  return near(file);
};
