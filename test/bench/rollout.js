const { bundle } = require("../../bin/runtime/bundle.js");
require(bundle("test/bench/fleet/rollout.ts", ["ssh2", "prettier"]));
