/** The CPU time of each test file: its own, that of the programs that it has waited for, and that of its labs' hosts. */
const fs = require("node:fs");

/** Lines of `SECONDS FILE`, of which a file may have several. test/test.sh empties it. */
const RECORD = `${__dirname}/../.cache/cpu-times.txt`;
const TICKS_PER_SECOND = 100;

/** @returns the seconds of this process and its ended children; 0 where there is no /proc */
function spent() {
  if (!fs.existsSync("/proc/self/stat")) return 0;
  const fields = fs.readFileSync("/proc/self/stat", "utf8").split(") ").at(-1).split(" ");
  return fields.slice(11, 15).reduce((sum, ticks) => sum + Number(ticks), 0) / TICKS_PER_SECOND;
}

/**
 * @param environment the test's, from which lab/scripts/lab-clean.sh learns where to add the time of a lab's hosts
 * @returns a function that ends the measurement
 */
function recordCpuTime(file, environment) {
  if (!fs.existsSync(RECORD)) return () => undefined;
  Object.assign(environment, { FLEET_LAB_CPU_RECORD: RECORD, FLEET_LAB_CPU_LABEL: file });
  const before = spent();
  return () => fs.appendFileSync(RECORD, `${(spent() - before).toFixed(1)} ${file}\n`);
}

/** @returns the recorded seconds by file */
function cpuTimes() {
  const times = new Map();
  const text = fs.existsSync(RECORD) ? fs.readFileSync(RECORD, "utf8") : "";
  // Two processes may clean up after one lab, and then write the same line.
  const lines = [...new Set(text.split("\n"))].join("\n");
  for (const [, seconds, file] of lines.matchAll(/^([\d.]+) (.+)$/gm))
    times.set(file, (times.get(file) ?? 0) + Number(seconds));
  return times;
}

module.exports = { cpuTimes, recordCpuTime };
