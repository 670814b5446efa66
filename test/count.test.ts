import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

type Status = "passed" | "failed" | "pending" | "todo";

/** The fields of `jest --json` that are used, for one file. */
const suite = (name: string, tests: Record<string, Status>, status = "passed") => ({
  name,
  status: Object.values(tests).includes("failed") ? "failed" : status,
  assertionResults: Object.entries(tests).map(([fullName, status]) => ({ fullName, status })),
});

const flakyCount = (count: number) =>
  `${count} flaky (passed only on the second try; not counted below)`;

describe("the summary of a full run", () => {
  const count = join(__dirname, "count.js");
  const folder = mkdtempSync(join(tmpdir(), "count-"));
  afterAll(() => {
    rmSync(folder, { recursive: true });
  });

  /** Runs the script on the result files of several runs. @returns its output and exit code */
  function counted(runs: ReturnType<typeof suite>[][], ...options: string[]) {
    const files = runs.map((testResults, run) => {
      const file = join(folder, `${run}.json`);
      writeFileSync(file, JSON.stringify({ testResults }));
      return file;
    });
    const ran = spawnSync(process.execPath, [count, ...options, ...files], { encoding: "utf8" });
    return { code: ran.status, lines: ran.stdout.trimEnd().split("\n") };
  }

  it("adds up files, and names failed tests, and gives each reason for skipping once", () => {
    const first = [
      suite("/a", { "a one": "passed", "a two": "failed" }),
      suite("/b", { "b one (needs root)": "pending", "b two (skipped here: needs root)": "todo" }),
    ];
    expect(counted([first, [suite("/c", { "c one": "passed" })]])).toEqual({
      code: 1,
      lines: [
        "2 skipped: needs root",
        `The names of the skipped tests are in ${folder}/skipped.txt.`,
        "failed: a two",
        "2 passed, 1 failed, 2 skipped",
      ],
    });
    expect(readFileSync(join(folder, "skipped.txt"), "utf8")).toMatch(/b: b one.*\n.*b: b two/);
    expect(counted([first], "--failed-files")).toEqual({ code: 0, lines: ["/a"] });
  });

  it("names tests that pass only on the second try, and does not count them as passed", () => {
    const first = [
      suite("/a", { one: "failed", two: "failed", three: "passed" }),
      suite("/b", { four: "passed" }),
    ];
    const again = (two: Status) => [suite("/a", { one: "passed", two, three: "passed" })];
    expect(counted([first, again("failed")])).toEqual({
      code: 1,
      lines: ["flaky: one", "failed: two", flakyCount(1), "2 passed, 1 failed, 0 skipped"],
    });
    expect(counted([first, again("passed")])).toEqual({
      code: 0,
      lines: ["flaky: one", "flaky: two", flakyCount(2), "2 passed, 0 failed, 0 skipped"],
    });
  });

  it("keeps the error of a flaky test, which the next run may not show", () => {
    const first = suite("/a", { one: "failed" });
    const failureMessages = ["\u001b[31mError: exit code 255\u001b[39m\n\n    at up (a.ts:1)"];
    const withReason = first.assertionResults.map((test) => ({ ...test, failureMessages }));
    const runs = [[{ ...first, assertionResults: withReason }], [suite("/a", { one: "passed" })]];
    expect(counted(runs).lines).toEqual([
      "flaky: one",
      "    Error: exit code 255",
      "        at up (a.ts:1)",
      flakyCount(1),
      "0 passed, 0 failed, 0 skipped",
    ]);
    expect(counted(runs).code).toBe(0);
  });

  it("does not count a flaky test whose name has changed", () => {
    const runs = [
      [suite("/a", { "seed 1": "failed", "port 1": "passed" })],
      [suite("/a", { "seed 2": "passed", "port 2": "passed" })],
    ];
    expect(counted(runs).lines).toEqual([
      "flaky: seed 2",
      flakyCount(1),
      "1 passed, 0 failed, 0 skipped",
    ]);
  });

  it("reports a file as flaky that failed outside its tests only once", () => {
    const again = [suite("/a", { one: "passed" })];
    expect(counted([[suite("/a", {}, "failed")], again]).lines).toEqual([
      "flaky: one",
      flakyCount(1),
      "0 passed, 0 failed, 0 skipped",
    ]);
    expect(counted([[suite("/a", { one: "passed" }, "failed")], again]).lines).toEqual([
      "flaky: /a as a whole",
      flakyCount(1),
      "1 passed, 0 failed, 0 skipped",
    ]);
  });

  it("keeps the failure of a test that the second try skipped", () => {
    const runs = [[suite("/a", { one: "failed" })], [suite("/a", { one: "pending" })]];
    expect(counted(runs)).toEqual({
      code: 1,
      lines: ["failed: one", "0 passed, 1 failed, 0 skipped"],
    });
  });

  it.each([
    [0, 1, "1 passed, 1 failed, 1 skipped"],
    [1000, 0, "1 passed, 0 failed, 2 skipped"],
  ])("fails for a skipped scenario of the core only as root: user %d", (uid, code, last) => {
    const [user, results] = [join(folder, "user.js"), join(folder, "core.json")];
    const testResults = [
      suite(join(__dirname, "e2e/tunnels.test.ts"), { "lab (needs root)": "pending" }),
      suite("/a", { one: "passed", "two (needs root)": "pending" }),
    ];
    writeFileSync(user, `process.getuid = () => ${uid};`);
    writeFileSync(results, JSON.stringify({ testResults }));
    const ran = spawnSync(process.execPath, ["-r", user, count, results], { encoding: "utf8" });
    expect([ran.status, ran.stdout.trim().split("\n").at(-1)]).toEqual([code, last]);
    expect(ran.stdout.includes("scenario for tunnels was skipped: lab (needs root)")).toBe(
      uid === 0,
    );
  });

  it("lists the slowest files first", () => {
    const timed = (name: string, endTime: number) => ({
      ...suite(name, {}),
      startTime: 1000,
      endTime,
    });
    expect(counted([[timed("a", 3000)], [timed("b", 91_000)]], "--slowest").lines).toEqual([
      "    90 s  b",
      "     2 s  a",
    ]);
  });

  it("counts a file that failed outside its tests as a failure", () => {
    const notLoaded = [suite("/a", {}, "failed"), suite("/b", { two: "passed" }, "failed")];
    expect(counted([notLoaded])).toEqual({
      code: 1,
      lines: ["failed: /a as a whole", "failed: /b as a whole", "1 passed, 2 failed, 0 skipped"],
    });
    expect(counted([notLoaded], "--failed-files").lines).toEqual(["/a", "/b"]);
  });

  it("fails when nothing was counted, and when a run left no results", () => {
    const nothing = { code: 1, lines: ["0 passed, 0 failed, 0 skipped"] };
    expect(counted([[]])).toEqual(nothing);
    expect(counted([], join(folder, "none.json"))).toEqual(nothing);
  });
});
