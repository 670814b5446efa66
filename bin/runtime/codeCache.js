/**
 * Loads a bundle with V8's compiled code from an earlier start. Parsing and compiling two megabytes took a third of a
 * short command's CPU time.
 */
const { createHash } = require("node:crypto");
const fs = require("node:fs");
const { createRequire, wrap } = require("node:module");
const path = require("node:path");
const { cachedDataVersionTag } = require("node:v8");
const vm = require("node:vm");
const { cacheFolder } = require("./cacheFolder.js");

/**
 * V8 only compares the length of the source, and keeps the bundle's path for stack traces, so the name hashes both. It
 * rejects code that was compiled with other flags or by another version, so the extension stands for the flags.
 */
function codeFile(bundle, source) {
  const digest = createHash("sha256")
    .update(`${bundle}\0`)
    .update(source)
    .digest("hex")
    .slice(0, 32);
  const name = `${path.basename(bundle)}.${digest}.${cachedDataVersionTag()}`;
  return path.join(cacheFolder("code"), name);
}

/** Undefined if there is none yet, or no cache folder. */
function readCode(bundle, source) {
  try {
    return fs.readFileSync(codeFile(bundle, source));
  } catch {
    return undefined;
  }
}

function writeCode(bundle, source, code) {
  try {
    const file = codeFile(bundle, source);
    const { dir: folder, name: current } = path.parse(file);
    const isOld = (name) =>
      name.startsWith(`${path.basename(bundle)}.`) && !name.startsWith(`${current}.`);
    for (const name of fs.readdirSync(folder).filter(isOld)) fs.rmSync(path.join(folder, name));
    fs.writeFileSync(`${file}.${process.pid}`, code);
    fs.renameSync(`${file}.${process.pid}`, file);
  } catch {
    // Not writable, or the disk is full: the next start compiles again.
  }
}

/**
 * Like `require`.
 * @param {string} bundle path of a CommonJS file without dynamic imports
 * @param {{savesAtExit?: boolean}} options false: the code is saved at once, so that no handler is left in the process
 */
exports.loadBundle = (bundle, { savesAtExit = true } = {}) => {
  const source = wrap(fs.readFileSync(bundle, "utf8"));
  const cachedData = readCode(bundle, source);
  const script = new vm.Script(source, { filename: bundle, cachedData });
  const isNew = cachedData === undefined || script.cachedDataRejected;
  const save = () => writeCode(bundle, source, script.createCachedData());
  // At exit, V8 has compiled everything that the command needs.
  if (isNew && savesAtExit) process.on("exit", save);
  const module = { exports: {} };
  const near = createRequire(bundle);
  script.runInThisContext()(module.exports, near, module, bundle, path.dirname(bundle));
  if (isNew && !savesAtExit) save();
  return module.exports;
};
