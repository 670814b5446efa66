/** Entry point for `--policy-pack`: compiled code in an installed package, the sources in a checkout. */
const path = require("node:path");
const { bundle, isInstalled } = require("../bin/runtime/bundle.js");

// The SDK reads the pack's version from the package.json in this folder.
process.chdir(path.join(__dirname, ".."));
if (!isInstalled) require("../bin/runtime/transpile.js");
require(isInstalled ? bundle("policy/pack.ts") : "./pack.ts");
