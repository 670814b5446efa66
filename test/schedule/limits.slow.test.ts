/** The real jest with CI's limits, on small files that hang in different ways, and the limit of a step of .ci/run. */

import { spawnSync } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { root } from "../cli/run";
import { describeUnless, NEEDS_LINUX } from "../skip";

/** A file's limit is over as soon as the file says that it hangs. */
const CLOCK = `const fs = require("fs");
const { setTimeout: real } = globalThis;
globalThis.setTimeout = (action, ms, ...rest) => ms < 300_000 ? real(action, ms, ...rest)
  : setInterval(() => fs.existsSync("hangs") && (fs.rmSync("hangs"), action()), 50);`;
const HANGS = 'require("fs").writeFileSync("hangs", "");';
const PASSES = 'it("passes", () => {});';

let cwd: string;
const write = (file: string, text: string) => writeFileSync(join(cwd, file), text);
const read = (file: string) => readFileSync(join(cwd, file), "utf8");
const isRunning = (pidFile: string) =>
  /^[^Z]/.test(
    spawnSync("ps", ["-o", "stat=", "-p", read(pidFile).trim()], { encoding: "utf8" }).stdout,
  );

/** Runs the files in the order of their names,. @param stop seconds from now */
function runJest(files: Record<string, string>, { stop = 86_400, workers = "-i" } = {}) {
  for (const [name, text] of Object.entries(files)) write(`${name}.test.js`, text);
  const env = { ...process.env, FLEET_TEST_STOP: String(Date.now() / 1000 + stop) };
  const node = (...words: string[]) =>
    spawnSync(process.execPath, words, { cwd, env, encoding: "utf8" });
  const jest = node(
    join(root, "node_modules/.bin/jest"),
    workers,
    "--json",
    "--outputFile=out.json",
  );
  const { stdout } = node(join(root, "test/count.js"), "out.json");
  return {
    status: jest.status,
    log: jest.stderr,
    count: stdout.replaceAll(`${cwd}/`, "").trim().split("\n"),
  };
}

beforeEach(() => {
  cwd = realpathSync(mkdtempSync(join(tmpdir(), "limits-")));
  const config = {
    runner: join(__dirname, "limitedRunner.ts"),
    testEnvironment: join(root, "test/environment.js"),
    globalSetup: join(root, "test/vault.js"),
    testSequencer: join(cwd, "byName.js"),
    testTimeout: 900_000,
    cacheDirectory: join(cwd, ".cache/jest"),
    transform: { "\\.ts$": require.resolve("@swc/jest") },
  };
  write("jest.config.js", `${CLOCK}\nmodule.exports = ${JSON.stringify(config)};`);
  write(
    "byName.js",
    "module.exports = class { sort(all) { return all.sort((a, b) => a.path.localeCompare(b.path)); } cacheResults() {} };",
  );
  mkdirSync(join(cwd, ".cache"));
});
afterEach(() => rmSync(cwd, { recursive: true }));

describeUnless(NEEDS_LINUX)("a test file", () => {
  it("fails by name if it hangs or its worker is killed, and the next one runs", () => {
    const { status, log, count } = runJest({
      a: `${HANGS} for (;;);`,
      b: `it("waits", async () => { await new Promise((go) => setTimeout(go, 100)); ${HANGS} await new Promise(() => {}); });`,
      c: 'process.kill(process.pid, "SIGKILL");',
      d: PASSES,
    });
    expect([status, count]).toEqual([
      1,
      [
        ...[..."abc"].map((name) => `failed: ${name}.test.js as a whole`),
        "1 passed, 3 failed, 0 skipped",
      ],
    ]);
    expect(log).toMatch(/ended after \d+ s, because that is far longer .* began: waits/);
  });

  it("loses its programs when it is ended, after their cleanup, but no other file's", () => {
    const start = (script: string) =>
      `require("child_process").spawnSync("bash", ["-c", ${JSON.stringify(script)}], { stdio: "ignore" });`;
    const { count } = runJest({
      a: start("setsid sleep 600 & echo $! >other") + PASSES,
      b: start(`(setsid sleep 600 & echo $! >orphan)
        env -i sleep 600 & echo $! >unmarked
        trap 'sleep 1; touch cleaned; exit' TERM
        touch hangs; wait`),
    });
    const running = ["other", "orphan", "unmarked"].filter(isRunning);
    for (const name of running) process.kill(Number(read(name)));
    expect([running, existsSync(join(cwd, "cleaned"))]).toEqual([["other"], true]);
    expect(count.at(-1)).toBe("1 passed, 1 failed, 0 skipped");
  });

  it("is ended when the run has to stop, if that comes before its own limit", () => {
    const { log, count } = runJest({ a: `${HANGS} for (;;);` }, { stop: 900 });
    expect(log).toMatch(/ended after \d+ s, because CI's time ran out/);
    expect(count.at(-1)).toBe("0 passed, 1 failed, 0 skipped");
  });

  it("runs once, and has another worker ID than a file that runs beside it", () => {
    const text = `it("meets the other", async () => {
      const fs = require("fs");
      fs.appendFileSync("ids", process.env.JEST_WORKER_ID);
      while (fs.readFileSync("ids").length < 2) await new Promise((go) => setTimeout(go, 20));
    });`;
    const { status } = runJest({ a: text, b: text }, { workers: "--maxWorkers=2" });
    expect([status, [...read("ids")].sort()]).toEqual([0, ["1", "2"]]);
  });

  it("fails without starting after the stop", () => {
    const { log, count } = runJest({ a: PASSES, b: PASSES }, { stop: -1 });
    expect(log).toContain("CI's time ran out before this file could start.");
    expect(count.at(-1)).toBe("0 passed, 2 failed, 0 skipped");
  });
});

describeUnless(NEEDS_LINUX)("a step of .ci/run", () => {
  const runSteps = (script: string) =>
    spawnSync(
      "bash",
      ["-c", `. "$0"; later=$(($(date +%s) + 600))\n${script}`, join(root, ".ci/steps.sh")],
      { cwd },
    ).status;

  it("is named if it fails or outlasts the run", () => {
    runSteps(`start $later true; finish $! good
      start $later false; finish $! bad
      start 0 bash -c 'sleep 6000 & sleep 6000'; finish $! endless`);
    expect(read(".cache/broken.txt")).toBe(
      "broken: bad\nbroken: endless (ended at the run's limit)\n",
    );
  });

  // A program that was left running would keep the output open, and so this test waiting.
  it("ends with Ctrl-C", () => {
    const interrupted = `start $later bash -c "sleep 6000 & kill -INT $$; wait"; finish $! step`;
    expect(runSteps(interrupted)).toBe(130);
  });
});
