require(require("../bin/runtime/bundle.js").bundle("bench/inventory.ts"));
