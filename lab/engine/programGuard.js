/** Starts the SDK's runner (first argument: its path) in a process that ends with the engine. */
require("./guard.js");
const { loadSdkLate } = require("../../bin/runtime/lateModules.js");

const [runner] = process.argv.splice(2, 1);
process.argv[1] = runner;
loadSdkLate(runner);
require(runner);
