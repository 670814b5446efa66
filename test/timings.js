/**
 * timings.json has the seconds of the longer test files, beside others on two cores. They decide the order of the files,
 * the parts, and what fits into CI's budget. `node test/timings.js record` updates them from the last results.
 */
const fs = require("node:fs");
const path = require("node:path");
const Sequencer = require("@jest/test-sequencer").default;
const tiers = require("./tiers.json");
const timings = require("./timings.json");

const ROOT = path.join(__dirname, "..");
/** A quick test file needs no record below this. A long one always does, or it would be taken for a new one. */
const LEAST_RECORDED_SECONDS = 5;
const LONG = new RegExp([tiers.soak, tiers.e2e, tiers.slow].join("|"));

function record(folder) {
  const suites = fs
    .readdirSync(folder)
    .filter((name) => name.endsWith(".json"))
    .flatMap((name) => require(`${folder}/${name}`).testResults);
  for (const { name, status, startTime, endTime } of suites)
    if (status === "passed" || status === "focused")
      timings[path.relative(ROOT, name)] = Math.ceil((endTime - startTime) / 1000);
  const kept = Object.entries(timings).filter(
    ([file, seconds]) =>
      (seconds >= LEAST_RECORDED_SECONDS || LONG.test(`/${file}`)) &&
      fs.existsSync(`${ROOT}/${file}`),
  );
  const text = JSON.stringify(Object.fromEntries(kept.sort()), null, 2);
  fs.writeFileSync(`${__dirname}/timings.json`, `${text}\n`);
}

/** Starts the longest files first, because the other cores are idle while a late one ends. */
module.exports = class LongestFirst extends Sequencer {
  sort(tests) {
    const seconds = (test) => timings[path.relative(ROOT, test.path)] ?? 0;
    return super.sort(tests).sort((a, b) => seconds(b) - seconds(a));
  }
};

if (require.main === module)
  if (process.argv[2] === "record") record(`${ROOT}/.cache/results`);
  else {
    console.error("usage: node test/timings.js record");
    process.exitCode = 2;
  }
