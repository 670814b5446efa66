/**
 * Makes a test's run of the program cheaper. Such a run ends before V8's optimizing compiler has paid
 * for itself, and much of its time would go into compiling the same modules as the run before it.
 */
const fs = require("node:fs");
const { createRequire, Module } = require("node:module");
const path = require("node:path");
const v8 = require("node:v8");
const vm = require("node:vm");

const MODULES = fs.realpathSync(path.join(__dirname, "../../node_modules"));

function setFlags() {
  // V8 rejects Node's own compiled code once a flag has changed, so these are loaded first.
  for (const name of ["child_process", "crypto", "http2", "https", "inspector", "zlib"])
    require(`node:${name}`);
  v8.setFlagsFromString("--no-turbofan");
  // The SDK needs this one. If it changed the flag later, V8 would reject the code below too.
  v8.setFlagsFromString("--allow-natives-syntax");
  v8.setFlagsFromString = () => {};
}

/** Keeps the dependencies' compiled code in one file. */
function cacheDependencies(file) {
  const known = fs.existsSync(file) ? v8.deserialize(fs.readFileSync(file)) : new Map();
  const fresh = [];
  const compile = Module.prototype._compile;
  Module.prototype._compile = function (source, filename, ...more) {
    // A script has no `import` or `export`.
    if (!filename.startsWith(MODULES) || /^#!|\bimport\(|^(im|ex)port /m.test(source))
      return compile.call(this, source, filename, ...more);
    const key = `${filename} ${fs.statSync(filename).mtimeMs}`;
    const script = new vm.Script(Module.wrap(source), { filename, cachedData: known.get(key) });
    if (!known.has(key)) fresh.push([key, script]);
    const near = Object.assign((name) => this.require(name), createRequire(filename));
    const words = [this.exports, near, this, filename, path.dirname(filename)];
    return script.runInThisContext().apply(this.exports, words);
  };
  process.on("exit", () => {
    if (fresh.length === 0) return;
    for (const [key, script] of fresh) known.set(key, script.createCachedData());
    fs.writeFileSync(`${file}.${process.pid}`, v8.serialize(known));
    fs.renameSync(`${file}.${process.pid}`, file);
  });
}

// The embedded engine starts the SDK's runner through a script of its own.
const runner = process.argv.slice(1, 3).find((word) => word.includes("pulumi/cmd/run"));
if (runner) {
  setFlags();
  const { cacheFolder } = require("../../bin/runtime/cacheFolder.js");
  cacheDependencies(path.join(cacheFolder("code"), `dependencies.${v8.cachedDataVersionTag()}`));
  // The SDK starts a debugger, which hashes every script, in case the program serializes a function. None here does.
  const hooks = path.resolve(runner.replace(/cmd\/run.*/, "runtime/closure/v8Hooks.js"));
  if (hooks.startsWith(MODULES)) require(hooks).isInitializedAsync = () => Promise.resolve();
  // Saved at the exit, the program's own code includes the functions that a run calls.
  const codeCache = require("../../bin/runtime/codeCache.js");
  const { loadBundle } = codeCache;
  codeCache.loadBundle = (bundle) => loadBundle(bundle, { savesAtExit: true });
}
