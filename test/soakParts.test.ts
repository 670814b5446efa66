import { execFileSync, spawnSync } from "node:child_process";
import { join } from "node:path";

const SCRIPT = join(__dirname, "soak.sh");
const { filesOf } = jest.requireActual<{ filesOf(group: string, folder: string): string[] }>(
  "./groups",
);

it("puts each file of the soak into one part, and plans under an hour for each part", () => {
  const listed = execFileSync("bash", [SCRIPT, "--list"], { encoding: "utf8" });
  const rows = listed
    .trim()
    .split("\n")
    .map((line) => line.split(" "));
  const files = rows.map(([, , file]) => file);
  expect(files.sort()).toEqual(
    filesOf("soak", __dirname)
      .map((file) => `test/${file}`)
      .sort(),
  );
  // The first is marked as a whole, and the second through a helper.
  expect(files).toEqual(
    expect.arrayContaining(["test/e2e/kills.test.ts", "test/e2e/installed.test.ts"]),
  );
  const totals = new Map<string, number>();
  for (const [part = "", minutes] of rows)
    totals.set(part, (totals.get(part) ?? 0) + Number(minutes));
  expect(Math.max(...totals.values())).toBeLessThan(60);
});

it("rejects a part that does not exist", () => {
  expect(spawnSync("bash", [SCRIPT, "99"], { encoding: "utf8" })).toMatchObject({
    status: 2,
    stderr: expect.stringContaining('no part "99"') as string,
  });
});
