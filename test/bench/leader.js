const { bundle } = require("../../bin/runtime/bundle.js");
require(bundle("test/bench/leader.ts", ["ssh2"]));
