/** The Pulumi program, as `require("p2p-fleet")`: one file, compiled where the package is installed, and from its sources in a checkout. */
require("../scripts/smallHeap.js");
const { bundle, isInstalled } = require("../scripts/bundle.js");
const { loadBundle } = require("../scripts/codeCache.js");

if (!isInstalled) require("../scripts/transpile.js");
module.exports = loadBundle(bundle("index.ts"));
