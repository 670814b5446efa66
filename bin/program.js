/** The Pulumi program, as `require("p2p-fleet")`: one file, compiled where the package is installed, and from its sources in a checkout. */
require("./runtime/smallHeap.js");
const { bundle, isInstalled } = require("./runtime/bundle.js");
const { loadBundle } = require("./runtime/codeCache.js");

if (!isInstalled) require("./runtime/transpile.js");
module.exports = loadBundle(bundle("index.ts"));
