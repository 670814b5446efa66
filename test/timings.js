/**
 * timings.json has the seconds of the longer test files, beside others on two cores. They decide the order of the files
 * and the soak's parts. `node test/timings.js record` updates them from the last results, and `parts` lists the parts.
 */
const fs = require("node:fs");
const path = require("node:path");
const Sequencer = require("@jest/test-sequencer").default;
const timings = require("./timings.json");

const ROOT = path.join(__dirname, "..");
/** A part of the soak runs three files at a time, and is planned for 50 minutes. */
const PART_SECONDS = 3 * 50 * 60;
/** This is assumed for a file of the soak that has no record. */
const USUAL_SECONDS = 300;
const LEAST_RECORDED_SECONDS = 5;

/** Puts each file of the soak, the longest first, into the first part with room, and prints `PART MINUTES FILE`. */
function printParts() {
  const files = fs
    .readdirSync(__dirname, { recursive: true })
    .filter((name) => name.endsWith(".soak.test.ts"))
    .map((name) => ({ file: `test/${name}`, seconds: timings[`test/${name}`] ?? USUAL_SECONDS }))
    .sort((a, b) => b.seconds - a.seconds || a.file.localeCompare(b.file, "en"));
  const used = files.map(() => 0);
  for (const { file, seconds } of files) {
    const part = used.findIndex((sum) => sum === 0 || sum + seconds <= PART_SECONDS);
    used[part] += seconds;
    console.log(`${part + 1} ${Math.round(seconds / 60)} ${file}`);
  }
}

function record(folder) {
  const suites = fs
    .readdirSync(folder)
    .filter((name) => name.endsWith(".json"))
    .flatMap((name) => require(`${folder}/${name}`).testResults);
  for (const { name, status, startTime, endTime } of suites)
    if (status === "passed" || status === "focused")
      timings[path.relative(ROOT, name)] = Math.round((endTime - startTime) / 1000);
  const kept = Object.entries(timings).filter(
    ([file, seconds]) => seconds >= LEAST_RECORDED_SECONDS && fs.existsSync(`${ROOT}/${file}`),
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
  else printParts();
