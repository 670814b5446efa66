/**
 * Defers large modules that the Pulumi SDK loads at every start, although this program never uses them. A placeholder in
 * Node's module cache loads each on its first use. test/bench/README.md has the measurements.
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
      // `export *` lists the exports. A proxy may only report properties as configurable that its target lacks.
      ownKeys: () => Reflect.ownKeys(load()),
      getOwnPropertyDescriptor(_, key) {
        const descriptor = Reflect.getOwnPropertyDescriptor(load(), key);
        return descriptor && { ...descriptor, configurable: true };
      },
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
  const placeholder = new Module(file);
  Object.assign(placeholder, { filename: file, loaded: true });
  placeholder.exports = whenAsked(load);
  require.cache[file] = placeholder;
}

const LATE_MODULES = [
  // The compiler serializes functions.
  "@pulumi/pulumi/typescript-shim.js",
  // The Automation API starts runs, and a run does not use it.
  "@pulumi/pulumi/automation/index.js",
];

/** @param from a file beside which the SDK is installed */
function loadSdkLate(from) {
  for (const name of LATE_MODULES) loadLate(from, name);
}

module.exports = { LATE_MODULES, loadLate, loadSdkLate, whenAsked };
