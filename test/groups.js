/** Sorts test files into groups by what they and their helpers use, so new tests need no list. */
const fs = require("node:fs");
const path = require("node:path");

const STARTS_PROGRAMS = /from "(node:child_process|ssh2|.*\/(eventually|machineCheck|fleet\/run))"/;
const HAS_TIMEOUTS = /from "(node:(net|http|timers\/promises)|ssh2|.*\/eventually)"|"unittest"/;
/** Packing rebuilds dist/, which end-to-end tests pack too. */
const PACKS = /\binstallPackage\(/;

/** @param {string} source */
const avoidsLabs = (source) => HAS_TIMEOUTS.test(source) || PACKS.test(source);

/** @type {Record<string, (source: string) => boolean>} */
const GROUPS = {
  // Run within jest's own process.
  quick: (source) => !STARTS_PROGRAMS.test(source),
  // Mostly wait for servers, and may time out beside labs.
  servers: avoidsLabs,
  // Have a long form, which test/soak.sh runs.
  soak: (source) => /\bisSoak\b/.test(source),
  // All others: more load only makes them slower.
  compute: (source) => !avoidsLabs(source),
};

/**
 * @param {string} file
 * @param {string} folder imports are followed only within it
 * @param {Set<string>} seen
 * @returns {string} the text of the file and of its helpers
 */
function sourceOf(file, folder, seen = new Set()) {
  if (seen.has(file) || !file.startsWith(folder + path.sep) || !fs.existsSync(file)) return "";
  seen.add(file);
  const text = fs.readFileSync(file, "utf8");
  const helpers = [...text.matchAll(/\bfrom "(\.[^"]+)"/g)].map(([, name]) =>
    sourceOf(path.join(file, "..", `${name}.ts`), folder, seen),
  );
  return [text, ...helpers].join("\n");
}

/**
 * @param {string} group
 * @param {string} folder
 * @returns {string[]} the group's test files, relative to the folder
 */
function filesOf(group, folder) {
  if (!Object.hasOwn(GROUPS, group))
    throw new Error(`unknown test group "${group}": use ${Object.keys(GROUPS).join(", ")}`);
  return fs
    .readdirSync(folder, { recursive: true })
    .filter((name) => name.endsWith(".test.ts"))
    .filter((name) => GROUPS[group](sourceOf(path.join(folder, name), folder)));
}

module.exports = { filesOf };
