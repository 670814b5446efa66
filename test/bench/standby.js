require("../../bin/runtime/transpile.js");
require("./standby.ts");
