/** Prints what a preload, the argument, does to the SDK of the project in the working directory. */
const near = require("node:module").createRequire(`${process.cwd()}/index.js`);
const sdk = (name) => near(`@pulumi/pulumi/${name}`);

process.env.FLEET_SKIP_SDK_DEBUG = "1";
require(process.argv[2]);
near("@pulumi/pulumi");
const traceOf = sdk("runtime/stackTrace.js").getStackTrace;
const source = require("node:fs").readFileSync(near.resolve("@pulumi/pulumi/runtime/resource.js"));
// stackOptions.js relies on these positions of the type and the options.
const hasPositions = /function registerResource\((\w+, ){2}t, (\w+, ){5}opts\b/.test(source);
const changes = {
  hidesOutputs:
    hasPositions && String(sdk("runtime/resource.js").registerResource).includes("hideDiffs:"),
  frames: traceOf(0).length,
  skipsDebug: sdk("log").debug.length === 0,
  heavyModules: Object.keys(require.cache).filter((file) => /\/typescript[/@]/.test(file)),
};
console.log(JSON.stringify(changes));
