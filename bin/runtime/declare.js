/** Loads the part of the program that `fleet diff` calls. It has its own bundle, so that other commands start without the SDK. */
const { bundle } = require("./bundle.js");
const { loadBundle } = require("./codeCache.js");

require("./lateModules.js").loadSdkLate(__filename);
module.exports = loadBundle(bundle("components/program/declare.ts"));
