const { bundle } = require("../bin/runtime/bundle.js");
require(bundle("bench/fleet/main.ts", ["ssh2", "prettier"]));
