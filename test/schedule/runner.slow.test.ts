/** The real jest with CI's runner, in a repository of small tests. Each of them moves jest's clock by 200 seconds. */

import { execSync, spawnSync } from "node:child_process";
import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { root } from "../cli/run";
import core from "./core.json";
import { readHistory } from "./history";

const CORE = Object.keys(core);
const OTHERS = [..."abcdefgh"].map((letter) => `${letter}.test.ts`);
const CLOCK = `const { now } = Date;
const ran = () => require("fs").readFileSync(".cache/ran", "utf8").split("\\n").length;
Date.now = () => now() + 200_000 * ran();`;

let cwd: string;
const git = (words: string) =>
  execSync(`git -c user.name=test -c user.email=test@example.org ${words}`, { cwd, stdio: "pipe" });

function write(file: string, text: string): void {
  mkdirSync(dirname(join(cwd, file)), { recursive: true });
  writeFileSync(join(cwd, file), text);
}

function commit(file: string, addition = ";"): void {
  appendFileSync(join(cwd, file), addition);
  git("commit -am edit");
}

function runCi(deadline = 0) {
  write(".cache/ran", "");
  const env = { ...process.env, FLEET_TEST_DEADLINE: String(deadline) };
  const node = (...words: string[]) =>
    spawnSync(process.execPath, words, { cwd, env, encoding: "utf8" });
  const results = [".cache/results/long.json", ".cache/results/not-run.json"];
  // With a memory limit, jest uses a worker as it does in CI, also if there is only one.
  const options = `--maxWorkers=1 --workerIdleMemoryLimit=1GB --json --outputFile=${results[0]}`;
  const jest = node(join(root, "node_modules/.bin/jest"), ...options.split(" "));
  const { status, stdout } = node(join(root, "test/count.js"), ...results);
  return {
    codes: [jest.status, status],
    ran: readFileSync(join(cwd, ".cache/ran"), "utf8").trim().split("\n"),
    notRun: stdout.match(/(?<=^not run: ).*/gm) ?? [],
    lastLine: stdout.trim().split("\n").at(-1),
  };
}

beforeEach(() => {
  cwd = realpathSync(mkdtempSync(join(tmpdir(), "schedule-")));
  for (const file of [...CORE, ...OTHERS])
    write(file, `it("runs", () => require("fs").appendFileSync(".cache/ran", "${file}\\n"));`);
  const config = {
    runner: join(__dirname, "runner.ts"),
    cacheDirectory: join(cwd, ".cache/jest"),
    transform: { "\\.ts$": require.resolve("@swc/jest") },
  };
  write("jest.config.js", `${CLOCK}\nmodule.exports = ${JSON.stringify(config)};`);
  write(".gitignore", ".cache");
  mkdirSync(join(cwd, ".cache/results"), { recursive: true });
  for (const words of ["init", "add .", "commit -m first"]) git(words);
});
afterEach(() => rmSync(cwd, { recursive: true }));

it("runs every file once if the budget lasts", () => {
  commit("c.test.ts");
  const { ran, ...summary } = runCi(Date.now() / 1000 + 86_400);
  expect(ran.sort()).toEqual([...CORE, ...OTHERS].sort());
  expect(summary).toEqual({
    codes: [0, 0],
    notRun: [],
    lastLine: `${ran.length} passed, 0 failed, 0 skipped`,
  });
});

it("names the files that did not start, counts none of them, and begins elsewhere for each commit", () => {
  const firsts = [1, 2, 3].map(() => {
    git("commit --allow-empty -m next");
    const { codes, ran, notRun, lastLine } = runCi();
    expect(ran.slice(0, CORE.length).sort()).toEqual([...CORE].sort());
    expect(notRun).not.toEqual([]);
    expect([...ran.slice(CORE.length), ...notRun].sort()).toEqual(OTHERS);
    expect([codes, lastLine]).toEqual([[0, 0], `${ran.length} passed, 0 failed, 0 skipped`]);
    return ran[CORE.length];
  });
  expect(new Set(firsts).size).toBe(3);
});

it.each([
  ["a test of the core fails", CORE[0] ?? "", 'it("fails", () => expect(1).toBe(2));'],
  ["another test fails", "e.test.ts", 'it("fails", () => expect(1).toBe(2));'],
  ["a test times out", "e.test.ts", 'it("hangs", () => new Promise(() => {}), 10);'],
  ["a file does not load", "e.test.ts", "}"],
])("fails if %s", (_, file, addition) => {
  commit(file, addition);
  expect(runCi()).toMatchObject({ codes: [1, 1], lastLine: expect.stringContaining(" 1 failed") });
});

describe("the history", () => {
  it("has uncommitted edits first, and then the latest commits", () => {
    for (const letter of "aba") commit(`${letter}.test.ts`);
    write("c.test.ts", "");
    write("new ü.test.ts", "");
    expect(readHistory(cwd)).toEqual({
      edited: ["new ü.test.ts", "c.test.ts", "a.test.ts", "b.test.ts"],
      position: 4,
    });
  });

  it("differs from commit to commit in shallow clones too", () => {
    const [first, second] = ["one", "two"].map((name) => {
      commit("a.test.ts");
      git(`clone --depth 1 'file://${cwd}' .cache/${name}`);
      return readHistory(join(cwd, ".cache", name));
    });
    expect(first?.edited).toEqual([]);
    expect(first?.position).not.toBe(second?.position);
  });

  it("is empty without a repository", () => {
    rmSync(join(cwd, ".git"), { recursive: true });
    expect(readHistory(cwd)).toEqual({ edited: [], position: 0 });
  });
});
