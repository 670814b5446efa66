const { bundle } = require("../../bin/runtime/bundle.js");
require(bundle("test/bench/fleet/main.ts", ["ssh2", "prettier"]));
