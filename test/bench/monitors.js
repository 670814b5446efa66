const { bundle } = require("../../bin/runtime/bundle.js");
require(bundle("test/bench/monitors.ts", ["ssh2"]));
