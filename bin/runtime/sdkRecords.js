/**
 * Records of the Pulumi SDK that nobody reads, and that take processor time with many hosts: where each
 * resource was made, and four debug messages for each resource, which the CLI drops without --debug.
 */
const { sdkModule } = require("./sdkModule.js");

/** @param {string} from a file beside which the SDK is installed */
exports.skipRecords = (from) => {
  const { Resource } = sdkModule(from, "resource.js");
  if (typeof Resource?.callsites === "function") Resource.callsites = () => [];
  // Newer versions of the SDK take the trace here.
  sdkModule(from, "runtime/stackTrace.js").getStackTrace &&= () => [];
  const log = sdkModule(from, "log");
  // The CLI does not tell the program whether it prints debug messages; `fleet up` and `fleet preview` do.
  if (typeof log.debug === "function" && process.env.FLEET_SKIP_SDK_DEBUG)
    log.debug = () => Promise.resolve();
};
