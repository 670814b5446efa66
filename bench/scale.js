require(require("../bin/runtime/bundle.js").bundle("bench/scale.ts"));
