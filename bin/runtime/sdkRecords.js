/**
 * Records of the Pulumi SDK that nobody reads, and that take processor time with many hosts: where each promise and each
 * resource was made, and four debug messages for each resource, which the CLI drops without --debug.
 */
const { sdkModule } = require("./sdkModule.js");

/** Makes `object[name]` run without a stack trace. Another version of the SDK may do it otherwise. */
function withoutTrace(object, name) {
  const original = object[name];
  if (typeof original !== "function") return;
  object[name] = (...args) => {
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 0;
    try {
      return original(...args);
    } finally {
      Error.stackTraceLimit = stackTraceLimit;
    }
  };
}

/** @param {string} from a file beside which the SDK is installed */
exports.skipRecords = (from) => {
  if (!process.env.PULUMI_DEBUG_PROMISE_LEAKS)
    withoutTrace(sdkModule(from, "runtime/debuggable.js"), "debuggablePromise");
  sdkModule(from, "runtime/stackTrace.js").getStackTrace &&= () => [];
  const log = sdkModule(from, "log");
  // The CLI does not tell the program whether it prints debug messages; `fleet up` and `fleet preview` do.
  if (typeof log.debug === "function" && process.env.FLEET_SKIP_SDK_DEBUG)
    log.debug = () => Promise.resolve();
};
