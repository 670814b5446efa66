const { bundle } = require("../../bin/runtime/bundle.js");
require(bundle("test/bench/copies.ts", ["ssh2"]));
