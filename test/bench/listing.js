require("../../bin/runtime/transpile.js");
require("./listing.ts");
