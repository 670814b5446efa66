const { bundle } = require("../bin/runtime/bundle.js");
require(bundle("bench/monitors.ts", ["ssh2"]));
