/**
 * Adds up jest's results and prints a summary.
 *
 * Failed files run once more, alone (docs/decisions/0025-once-more-alone.md): a test that passes only then is listed as
 * flaky, and is not counted as passed.
 */
const fs = require("node:fs");
const path = require("node:path");
const { stripVTControlCharacters } = require("node:util");
const { cpuTimes } = require("./cpuTime.js");
const core = require("./schedule/core.json");

/** Of a flaky test's message: the next run may not fail, so this is all that is left of it. */
const REASON_LINES = 8;
const SLOWEST_FILES = 15;

/**
 * @param suite one file's part of jest's result
 * @returns the names of its failed tests
 */
function failures(suite) {
  const failed = suite.assertionResults.filter((test) => test.status === "failed");
  // A file that could not be loaded has no tests.
  if (suite.status === "failed" && failed.length === 0) return [`${suite.name} as a whole`];
  return failed.map((test) => test.fullName);
}

/** @returns the first lines of why a test failed, indented, without colours */
function reasonOf(suite, test) {
  const text = stripVTControlCharacters(test?.failureMessages?.[0] ?? suite.message ?? "");
  const lines = text.split("\n").filter((line) => line.trim() !== "");
  return lines
    .slice(0, REASON_LINES)
    .map((line) => `\n    ${line.slice(0, 300)}`)
    .join("");
}

/**
 * @param first a file's result
 * @param second its result in the second try
 * @returns the file's tests with their final status, which may be "flaky"
 */
function merged(first, second) {
  // A second try that was ended, or has crashed, says nothing about single tests.
  if (second.assertionResults.length === 0) return first;
  const before = first.assertionResults;
  // Names can repeat, or contain random values.
  const isSameList = before.length === second.assertionResults.length;
  const tests = second.assertionResults.map((test, index) => {
    const earlier = isSameList
      ? before[index]
      : before.find((one) => one.fullName === test.fullName);
    if (test.status === "passed" && earlier?.status !== "passed")
      return { ...test, status: "flaky", reason: reasonOf(first, earlier) };
    // Skipping a test does not undo its failure.
    return earlier?.status === "failed" ? earlier : test;
  });
  // For example in afterAll.
  const failedOutsideTests = tests.every((test) => !["flaky", "failed"].includes(test.status));
  if (first.status === "failed" && second.status !== "failed" && failedOutsideTests)
    tests.push({ fullName: `${first.name} as a whole`, status: "flaky", reason: reasonOf(first) });
  return { ...second, assertionResults: tests };
}

const isSkipped = (test) => ["pending", "todo"].includes(test.status);

/** Root can run every scenario of the core, so there a skipped test of the core is a failure. */
function requireCore(suite) {
  const scenario = core[path.relative(path.dirname(__dirname), suite.name)];
  if (scenario === undefined || process.getuid() !== 0) return suite;
  const asFailure = ({ fullName }) => ({
    status: "failed",
    fullName: `the core's scenario for ${scenario} was skipped: ${fullName}`,
  });
  const tests = suite.assertionResults.map((test) => (isSkipped(test) ? asFailure(test) : test));
  return { ...suite, assertionResults: tests };
}

/** Names the files that CI's budget has kept from starting. */
function reportNotRun(files) {
  for (const file of files) console.log(`not run: ${file}`);
  console.log(
    `${files.length} of the long files did not fit into the budget, and are not counted; npm run test:all runs them.`,
  );
}

/** Returns why a test was skipped. The reason stands in parentheses at the end of its title, or of its group's. */
function whySkipped({ ancestorTitles = [], fullName }, file) {
  const pattern = /\((?:skipped(?: here)?: (.+)|(needs .+))\)$/;
  const found = [...ancestorTitles, fullName].map((title) => pattern.exec(title)).find(Boolean);
  const reason = found?.[1] ?? found?.[2] ?? `see the condition in ${file}`;
  return reason.replace(/ Nothing was changed\.$/, "");
}

/** Returns a map from each reason to the files and names of the tests that were skipped for it. */
function skippedByReason(suites) {
  const byReason = new Map();
  for (const suite of suites)
    for (const test of suite.assertionResults.filter(isSkipped)) {
      const file = path.relative(".", suite.name);
      const reason = whySkipped(test, file);
      byReason.set(reason, [...(byReason.get(reason) ?? []), `${file}: ${test.fullName}`]);
    }
  return byReason;
}

/** Prints each reason once, and writes the names into a file. */
function reportSkipped(byReason, file) {
  const sections = [...byReason].map(([reason, names]) => `${reason}\n  ${names.join("\n  ")}\n`);
  fs.writeFileSync(file, sections.join("\n"));
  for (const [reason, names] of byReason) console.log(`${names.length} skipped: ${reason}`);
  console.log(`The names of the skipped tests are in ${file}.`);
}

/**
 * @param results output of `jest --json`, the earlier run first
 * @returns the counts, the skipped tests by reason, and a line for every test that failed or was flaky
 */
function tally(results) {
  const byFile = new Map();
  for (const suite of results.flatMap((result) => result.testResults)) {
    const first = byFile.get(suite.name);
    byFile.set(suite.name, first ? merged(first, suite) : suite);
  }
  const suites = [...byFile.values()].map(requireCore);
  const tests = suites.flatMap((suite) => suite.assertionResults);
  const failed = suites.flatMap(failures);
  const flaky = tests.filter((test) => test.status === "flaky");
  return {
    passed: tests.filter((test) => test.status === "passed").length,
    failed: failed.length,
    flaky: flaky.length,
    skipped: tests.filter(isSkipped).length,
    byReason: skippedByReason(suites),
    lines: [
      ...flaky.map((test) => `flaky: ${test.fullName}${test.reason}`),
      ...failed.map((name) => `failed: ${name}`),
    ],
  };
}

/** @returns a line for each of the files that took most CPU time, with that and its duration */
function slowest(results) {
  const cpu = cpuTimes();
  const column = (seconds) => `${seconds.toFixed().padStart(6)} s`;
  return results
    .flatMap((result) => result.testResults)
    .map(({ name, startTime, endTime }) => ({ name, seconds: (endTime - startTime) / 1000 }))
    .sort((a, b) => (cpu.get(b.name) ?? 0) - (cpu.get(a.name) ?? 0) || b.seconds - a.seconds)
    .slice(0, SLOWEST_FILES)
    .map(({ name, seconds }) => {
      const spent = cpu.has(name) ? `${column(cpu.get(name))} of CPU in` : "";
      return `${spent}${column(seconds)}  ${path.relative(".", name)}`;
    });
}

/** @returns the files with failed tests */
function failedFiles(result) {
  return result.testResults
    .filter((suite) => failures(suite).length > 0)
    .map((suite) => suite.name);
}

const args = process.argv.slice(2);
const results = args
  .filter((file) => !file.startsWith("--") && fs.existsSync(file))
  .map((file) => JSON.parse(fs.readFileSync(file, "utf8")));
if (args[0] === "--failed-files") {
  for (const file of results.flatMap(failedFiles)) console.log(file);
} else if (args[0] === "--slowest") {
  for (const line of slowest(results)) console.log(line);
} else {
  const { passed, failed, flaky, skipped, byReason, lines } = tally(results);
  const notRun = results.flatMap((result) => result.notRun ?? []);
  if (notRun.length > 0) reportNotRun(notRun);
  if (skipped > 0) reportSkipped(byReason, path.join(path.dirname(args[0]), "skipped.txt"));
  for (const line of lines) console.log(line);
  if (flaky > 0) console.log(`${flaky} flaky (passed only on the second try; not counted below)`);
  console.log(`${passed} passed, ${failed} failed, ${skipped} skipped`);
  process.exitCode = failed > 0 || passed + flaky === 0 ? 1 : 0;
}
