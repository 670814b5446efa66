/** Where the Pulumi.yaml of 0.1.0 and 0.2.0 looks for it (`nodeargs`); teams keep copies of that file. */
require("../bin/runtime/transpile.js");
