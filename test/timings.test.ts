import { spawnSync } from "node:child_process";

const run = (program: string, ...words: string[]) =>
  spawnSync(program, words, { cwd: `${__dirname}/..`, encoding: "utf8" });
const lines = (text: string) => text.trim().split("\n");

it("puts each file of the soak into one part, of under an hour for three workers", () => {
  const listed = run("bash", "test/test.sh", "soak", "--list").stdout;
  const rows = lines(listed).map((line) => line.split(" "));
  const files = lines(run("find", "test", "-name", "*.soak.test.ts").stdout);
  expect(rows.map(([, , file]) => file).sort()).toEqual(files.sort());
  const totals = new Map<string, number>();
  for (const [part = "", minutes] of rows)
    totals.set(part, (totals.get(part) ?? 0) + Number(minutes));
  expect(Math.max(...totals.values()) / 3).toBeLessThan(60);
});

it("rejects a part that does not exist", () => {
  const { status, stderr } = run("bash", "test/test.sh", "soak", "99");
  expect([status, stderr]).toEqual([2, expect.stringContaining('no part "99"')]);
});
