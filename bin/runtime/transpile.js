/**
 * Lets Node load the program's TypeScript. esbuild removes the types, and the result is cached by content, so that runs
 * start without a compiler. `npm run types` checks the types.
 */
const { createHash } = require("node:crypto");
const fs = require("node:fs");
const path = require("node:path");
require("./directLoopback.js");
const { cacheFolder } = require("./cacheFolder.js");
const { loadLate, loadSdkLate } = require("./lateModules.js");
const { skipRecords } = require("./sdkRecords.js");
const { hideLongOutputs } = require("./stackOptions.js");

const folder = cacheFolder("program");
// Another version of the compiler may produce other code.
const compiler = require("esbuild/package.json").version;

const OPTIONS = {
  loader: "ts",
  format: "cjs",
  target: "node26",
  // Converted to `require`, which finds files without an extension; Node's own import does not.
  supported: { "dynamic-import": false },
};

function compile(source, file) {
  const { transformSync } = require("esbuild");
  // Relative to the file itself, so that the cached code is right wherever the checkout is.
  const options = { ...OPTIONS, sourcefile: path.basename(file) };
  return transformSync(source, { ...options, sourcemap: "inline", sourcesContent: false }).code;
}

/** Compiled code of a source, from the cache if possible. */
function compiled(file) {
  const source = fs.readFileSync(file, "utf8");
  const digest = createHash("sha256")
    .update(`${compiler}\0${JSON.stringify(OPTIONS)}\0${path.basename(file)}\0${source}`)
    .digest("hex");
  const kept = path.join(folder, `${digest.slice(0, 32)}.js`);
  try {
    return fs.readFileSync(kept, "utf8");
  } catch {
    const code = compile(source, file);
    try {
      // Written under another name and renamed, because another run may start at the same moment.
      fs.writeFileSync(`${kept}.${process.pid}`, code);
      fs.renameSync(`${kept}.${process.pid}`, kept);
    } catch {
      // If the disk is full, the next run compiles again.
    }
    return code;
  }
}

require.extensions[".ts"] = (module, file) => {
  // Set late, because the source maps of all modules that are loaded afterwards are read.
  process.setSourceMapsEnabled(true);
  module._compile(compiled(file), file);
};

// This library would replace Node's stack traces, and cannot find the source maps of the code above.
loadLate(__filename, "source-map-support/register");
loadSdkLate(__filename);
hideLongOutputs(__filename);
skipRecords(__filename);
