const { bundle } = require("../../bin/runtime/bundle.js");
require(bundle("test/bench/transfers.ts", ["ssh2"]));
