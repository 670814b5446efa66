/**
 * Bundles a TypeScript entry point with esbuild into .cache/bundle/ if a source has changed. One file starts several
 * times faster than hundreds, and no separate build step is needed.
 */
const fs = require("node:fs");
const path = require("node:path");
const { cacheFolder, isInCheckout, root } = require("./cacheFolder.js");
const { ENTRY_POINTS } = require("./entryPoints.js");

const OLDEST_NODE = 26;

/** Folder of bundles in a writable checkout. */
const home = path.join(root, ".cache", "bundle");

/** Folder of the compiled package (bin/runtime/compile.js). As deep as `home`, so that relative paths work in both. */
const compiled = path.join(root, "dist", "bundle");

/** npm packages never contain the lock file. If it is missing, there are no sources either. */
const isInstalled = !fs.existsSync(path.join(root, "package-lock.json"));

function bundleName(entry) {
  return entry.replace(/[/\\]/g, "-").replace(/\.ts$/, "");
}

function buildOptions(entry, external) {
  return {
    absWorkingDir: root,
    entryPoints: [entry],
    bundle: true,
    platform: "node",
    target: `node${OLDEST_NODE}`,
    external,
    // Becomes require, which is there however a bundle is loaded, and reads JSON too.
    supported: { "dynamic-import": false },
    alias: {
      // Bundlers cannot resolve the imports of its main entry.
      "jsonc-parser": "jsonc-parser/lib/esm/main.js",
      // Its entry for Node reads the environment at every token, which takes an eighth of the time of `fleet check`.
      yaml: "./node_modules/yaml/browser/dist/index.js",
    },
    // One character outside ASCII, such as a copyright sign, doubles the memory that the text takes.
    legalComments: "none",
    logLevel: "error",
  };
}

/** Files besides the sources that decide what a bundle contains. */
const BUILD_FILES = ["package-lock.json", __filename, require.resolve("./entryPoints.js")].map(
  (file) => path.relative(root, path.resolve(root, file)),
);

const statOf = (file) => fs.statSync(path.join(root, file));
const stampOf = ({ size, mtimeMs }) => `${size} ${mtimeMs}`;

/**
 * True if every source has the size and time that it had at the build. Comparing with the bundle's own time would
 * accept an outdated bundle in a copy of the checkout, where all times are new.
 */
function isFresh(folder, name) {
  try {
    const stamps = JSON.parse(fs.readFileSync(path.join(folder, `${name}.inputs.json`), "utf8"));
    return (
      fs.existsSync(path.join(folder, `${name}.js`)) &&
      Object.entries(stamps).every(([file, stamp]) => stampOf(statOf(file)) === stamp)
    );
  } catch {
    return false;
  }
}

/**
 * A bundle in the checkout finds files and packages from its own location, so the checkout can be moved. A bundle in
 * the user's cache needs the checkout's path, and its folder is named for that path. It does not look for packages from
 * `home`, because Node fails if the user may not enter a folder on the way.
 */
function locationOptions(folder) {
  if (folder === home) return {};
  return {
    define: { __dirname: JSON.stringify(home) },
    banner: {
      js: `require = require("node:module").createRequire(${JSON.stringify(compiled + "/")});`,
    },
  };
}

function build(entry, external, folder) {
  const outfile = path.join(folder, `${bundleName(entry)}.js`);
  const inputsFile = path.join(folder, `${bundleName(entry)}.inputs.json`);
  // A temporary name, because another process may start at the same moment and would read an incomplete file.
  const temporary = (file) => `${file}.${process.pid}`;
  const started = Date.now();
  const esbuild = require("esbuild");
  const { metafile } = esbuild.buildSync({
    ...buildOptions(entry, external),
    ...locationOptions(folder),
    outfile: temporary(outfile),
    metafile: true,
  });
  // Otherwise esbuild's process would keep its memory until the command ends.
  void esbuild.stop();
  const sources = Object.keys(metafile.inputs).filter((file) => !/(^|\/)node_modules\//.test(file));
  const stamps = [...sources, ...BUILD_FILES].map((file) => {
    const stat = statOf(file);
    // A file that was saved during the build may be in the bundle with its old content.
    return [file, stat.mtimeMs < started ? stampOf(stat) : null];
  });
  fs.writeFileSync(temporary(inputsFile), JSON.stringify(Object.fromEntries(stamps)));
  for (const file of [outfile, inputsFile]) fs.renameSync(temporary(file), file);
}

function compiledBundle(name) {
  if (fs.existsSync(compiled)) return path.join(compiled, `${name}.js`);
  const message =
    "p2p-fleet was installed from Git without its build script, as happens with ignore-scripts=true in an .npmrc. " +
    "Run `rm -r node_modules/p2p-fleet && npm install --ignore-scripts=false`, or install a tarball of `npm pack`, which needs no script.";
  // Pulumi and Node print the stack, whose frames would only hide the advice.
  throw Object.assign(new Error(message), { stack: message });
}

/** An older Node would stop somewhere in a bundle, at the first syntax or method that it lacks. */
function requireNode() {
  if (parseInt(process.versions.node) >= OLDEST_NODE) return;
  const message = `Node ${process.versions.node} is too old for p2p-fleet; install Node ${OLDEST_NODE} or newer`;
  throw Object.assign(new Error(message), { stack: message });
}

/**
 * @param {string} entry path of the entry point, relative to the project
 * @param {string[]} external packages that stay outside, for a program of the tests or benchmarks
 * @returns {string} path of the bundle
 */
function bundle(entry, external = ENTRY_POINTS[entry] ?? []) {
  requireNode();
  const name = bundleName(entry);
  if (isInstalled) return compiledBundle(name);
  // Bundles from `npm ci` are used by all users, also without write access.
  if (isInCheckout(home) && isFresh(home, name)) return path.join(home, `${name}.js`);
  const folder = cacheFolder("bundle");
  if (!isFresh(folder, name)) build(entry, external, folder);
  return path.join(folder, `${name}.js`);
}

module.exports = { buildOptions, bundle, bundleName, compiled, isInstalled };

// `npm ci` runs this (script `prepare`), so that the first start is fast too.
if (require.main === module) for (const entry of Object.keys(ENTRY_POINTS)) bundle(entry);
