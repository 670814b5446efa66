import { spawnSync } from "node:child_process";
import timings from "../timings.json";

const sh = (script: string) =>
  spawnSync("bash", ["-c", script], { cwd: `${__dirname}/../..`, encoding: "utf8" });
const lines = (script: string) => sh(script).stdout.trim().split("\n");
const SECONDS: Record<string, number> = timings;

const SOAK = "-name '*.soak.test.ts'";
const LONG = `! ${SOAK} '(' -name '*.slow.test.ts' -o -name '*.e2e.test.ts' -o -path 'test/e2e/*.test.ts' ')'`;

it.each([
  ["soak", 60, 3, SOAK],
  // Half of the 30 minutes is left for a slow machine.
  ["all", 15, 4, LONG],
])(
  "puts each file of test:%s into one part, of under %d minutes for %d workers",
  (suite, minutes, workers, pattern) => {
    const rows = lines(`bash test/test.sh ${suite} --list | grep -v 'npm test'`).map((line) =>
      line.split(" "),
    );
    expect(rows.map(([, , file]) => file).sort()).toEqual(lines(`find test ${pattern}`).sort());
    const totals = new Map<string, number>();
    for (const [part = "", , file = ""] of rows)
      totals.set(part, (totals.get(part) ?? 0) + (SECONDS[file] ?? 0));
    expect(Math.max(...totals.values()) / workers / 60).toBeLessThan(minutes);
  },
);

it("rejects a part that does not exist", () => {
  const { status, stderr } = sh("bash test/test.sh soak 99");
  expect([status, stderr]).toEqual([2, expect.stringContaining('no part "99"')]);
});
