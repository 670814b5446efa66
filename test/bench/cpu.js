const { bundle } = require("../../bin/runtime/bundle.js");
require(bundle("test/bench/fleet/cpu.ts", ["ssh2"]));
