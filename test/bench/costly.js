require(require("../../bin/runtime/bundle.js").bundle("test/bench/costly.ts"));
