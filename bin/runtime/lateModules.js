/**
 * Modules that the Pulumi SDK loads at every start, and uses only for what this program has not: the TypeScript compiler and
 * npm's packages, with which functions are packed for the cloud, and the automation of other programs. They take longer to
 * load than everything else together, so they are loaded when somebody first asks them for something.
 */
const { Module, createRequire } = require("node:module");

/** Returns a module's exports, for which `load` is called only when one of them is read. */
function whenAsked(load) {
  return new Proxy(
    {},
    {
      // What compiled imports ask first; `true` keeps them from copying every property at once.
      get: (_, key) => {
        if (key === "__esModule") return true;
        const isWhole = key === "default" && !load().__esModule;
        return isWhole ? load() : Reflect.get(load(), key);
      },
      has: (_, key) => Reflect.has(load(), key),
    },
  );
}

/**
 * @param from a file from which the module can be resolved
 * @param name of the module, as in `require`
 */
function loadLate(from, name) {
  const near = createRequire(from);
  let file;
  try {
    file = near.resolve(name);
  } catch {
    return; // This version of the SDK does without it.
  }
  if (require.cache[file]) return;
  let loaded;
  const load = () => {
    if (loaded === undefined) {
      delete require.cache[file];
      loaded = near(file);
    }
    return loaded;
  };
  const stand = new Module(file);
  Object.assign(stand, { filename: file, loaded: true });
  stand.exports = whenAsked(load);
  require.cache[file] = stand;
}

/** Packages for tracing, which is off unless somebody asks for it (`pulumi --tracing`, TRACEPARENT). */
const TRACING = [
  ...["exporter-zipkin", "instrumentation", "instrumentation-grpc", "resources"],
  ...["sdk-trace-base", "sdk-trace-node"],
].map((name) => `@opentelemetry/${name}`);

/**
 * The SDK's runner connects a debugger to its own process before it starts the program, so that messages about functions that
 * cannot be serialized name their file. Serialization itself connects it when it is needed.
 */
function connectDebuggerLate(from) {
  const near = createRequire(from);
  let hooks;
  try {
    hooks = near("@pulumi/pulumi/runtime/closure/v8Hooks.js");
  } catch {
    return; // This version of the SDK does without it.
  }
  hooks.isInitializedAsync = () => Promise.resolve();
}

const LATE_MODULES = [
  "@pulumi/pulumi/typescript-shim.js",
  "@npmcli/arborist",
  "normalize-package-data",
  "@pulumi/pulumi/automation",
  ...TRACING,
  // Reads the SDK's source maps for every stack trace. Node maps this program's own files.
  "source-map-support/register",
];

/** @param from a file beside which the SDK is installed */
function loadSdkLate(from) {
  for (const name of LATE_MODULES) loadLate(from, name);
  connectDebuggerLate(from);
}

module.exports = { LATE_MODULES, loadSdkLate, whenAsked };
