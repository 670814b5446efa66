/** `npm start` runs tour.ts, bundled like the command line, so that it starts quickly. */
const { bundle } = require("../../../bin/runtime/bundle.js");
const { ENTRY_POINTS } = require("../../../bin/runtime/entryPoints.js");

require(bundle("cli/lab/tour/tour.ts", ENTRY_POINTS["cli/main.ts"])).start();
