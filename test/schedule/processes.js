/** Finds and ends the processes of one test file. */
const { execFileSync } = require("node:child_process");
const { hash } = require("node:crypto");
const fs = require("node:fs");
const { setTimeout: sleep } = require("node:timers/promises");

/** A lab needs some seconds to remove its control groups and folders after SIGTERM. */
const GRACE_MS = 30_000;

/** The folder is that of one run of jest (test/vault.js), so the path also tells this run's processes from another's. */
const pidFileOf = (testPath) =>
  `${process.env.FLEET_TEST_RUN_FOLDER}/${hash("sha1", testPath)}.pid`;

/**
 * Records that this worker runs the file, and marks the programs that it starts from now on.
 * @param {string} testPath
 */
function markProcesses(testPath) {
  if (!process.env.FLEET_TEST_RUN_FOLDER) return;
  process.env.FLEET_TEST_OWNER = pidFileOf(testPath);
  fs.writeFileSync(process.env.FLEET_TEST_OWNER, String(process.pid));
}

/** @returns {Map<number, number>} the parent of each running process */
function runningProcesses() {
  const table = execFileSync("ps", ["-A", "-o", "pid=,ppid=,stat="], { encoding: "utf8" });
  const rows = [...table.matchAll(/^ *(\d+) +(\d+) +[^Z ]/gm)];
  return new Map(rows.map(([, pid, parent]) => [Number(pid), Number(parent)]));
}

/** The mark finds a program whose parent has ended. Only Linux shows it. */
function hasMark(pid, pidFile) {
  try {
    const variables = fs.readFileSync(`/proc/${pid}/environ`, "utf8").split("\0");
    return variables.includes(`FLEET_TEST_OWNER=${pidFile}`);
  } catch {
    return false;
  }
}

/** @returns {number[]} the worker, the marked programs, and all that descend from them */
function processesOf(worker, pidFile) {
  const parents = runningProcesses();
  const found = new Set([worker, ...[...parents.keys()].filter((pid) => hasMark(pid, pidFile))]);
  for (const one of found) for (const [pid, parent] of parents) if (parent === one) found.add(pid);
  return [...found];
}

/** @returns whether the condition came true within the grace period */
async function waitUntil(condition) {
  for (const end = performance.now() + GRACE_MS; performance.now() < end; await sleep(200))
    if (condition()) return true;
  return false;
}

function signal(pid, name) {
  try {
    process.kill(pid, name);
  } catch {
    // It has already ended.
  }
}

/**
 * Kills the worker that runs the file. Its programs get SIGTERM first, which a lab's cleanup survives.
 * @param {string} testPath
 */
async function endProcesses(testPath) {
  const pidFile = pidFileOf(testPath);
  // A worker that has just got the file may not have recorded that yet.
  if (!(await waitUntil(() => fs.statSync(pidFile, { throwIfNoEntry: false })?.size))) return;
  const worker = Number(fs.readFileSync(pidFile, "utf8"));
  let left = processesOf(worker, pidFile);
  for (const pid of left) signal(pid, pid === worker ? "SIGKILL" : "SIGTERM");
  await waitUntil(() => {
    const running = runningProcesses();
    left = left.filter((pid) => running.has(pid));
    return left.length === 0;
  });
  for (const pid of left) signal(pid, "SIGKILL");
}

module.exports = { endProcesses, markProcesses };
