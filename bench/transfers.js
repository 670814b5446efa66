const { bundle } = require("../bin/runtime/bundle.js");
require(bundle("bench/transfers.ts", ["ssh2"]));
