const { bundle } = require("../scripts/bundle.js");
require(bundle("bench/transfers.ts", ["ssh2"]));
