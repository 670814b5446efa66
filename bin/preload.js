/**
 * What node loads before the Pulumi SDK in a project of `fleet init` (`nodeargs` in its Pulumi.yaml): only then can long
 * outputs be named in place of printed, and what the SDK seldom needs be loaded late.
 */
const path = require("node:path");
require("./runtime/directLoopback.js");
const { loadSdkLate } = require("./runtime/lateModules.js");
const { skipRecords } = require("./runtime/sdkRecords.js");
const { hideLongOutputs } = require("./runtime/stackOptions.js");

// The program runs with the SDK beside it, which may be another than the one beside this package.
const program = path.join(process.cwd(), "index.js");
loadSdkLate(program);
hideLongOutputs(program);
skipRecords(program);
