/**
 * The SDK's runner attaches V8's debugger before every program, which then examines each script that is loaded. Only
 * the serialization of functions needs it, and attaches it by itself.
 */
const { sdkModule } = require("./sdkModule.js");

/** Adds the URL of each script that has been loaded so far, by its ID. The debugger reports them when it is enabled. */
function listScripts(urls) {
  const session = new (require("node:inspector").Session)();
  session.connect();
  session.on("Debugger.scriptParsed", ({ params }) => urls.set(params.scriptId, params.url));
  session.post("Debugger.enable");
  session.disconnect();
}

/** @param {string} from a file beside which the SDK is installed */
exports.attachDebuggerLate = (from) => {
  const hooks = sdkModule(from, "runtime/closure/v8Hooks.js");
  const { getScriptUrl, isInitializedAsync } = hooks;
  if (!getScriptUrl || !isInitializedAsync) return;
  hooks.isInitializedAsync = () => Promise.resolve();
  // An error about a function names its file, but the SDK knows only the scripts that came after its debugger.
  const urls = new Map();
  hooks.getScriptUrl = (id) => {
    if (getScriptUrl(id) === undefined && !urls.has(id)) listScripts(urls);
    return getScriptUrl(id) ?? urls.get(id);
  };
};
