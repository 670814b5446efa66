/** Loads program.ts as bin/program.js loads the package's own program. */
const { bundle } = require("../../bin/runtime/bundle.js");
const { loadBundle } = require("../../bin/runtime/codeCache.js");
const { ENTRY_POINTS } = require("../../bin/runtime/entryPoints.js");

const file = bundle("lab/simulation/program.ts", ENTRY_POINTS["index.ts"]);
module.exports = loadBundle(file, { savesAtExit: false });
