import { execSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { itUnless } from "../skip";
import { recordsReads, SharedRuns } from "./sharedRuns";

const top = mkdtempSync(join(tmpdir(), "shared-runs-"));
afterAll(() => rmSync(top, { recursive: true }));

const FILES = { settings: "a: 1\nencryptionsalt: v1:one\n", "state/stack": "format 1" };

/** Runs a script for two releases, of which the second has some other files. Returns how often it really ran. */
async function runsOf(script: string, changed: object, second = script): Promise<number> {
  const shared = new SharedRuns<Buffer>();
  let count = 0;
  for (const [text, files] of [
    [script, FILES],
    [second, { ...FILES, ...changed }],
  ] as const) {
    const cwd = mkdtempSync(join(top, "project-"));
    mkdirSync(join(cwd, "state"));
    for (const [name, content] of Object.entries(files)) writeFileSync(join(cwd, name), content);
    await shared.resultOf(text, cwd, async () => {
      count += 1;
      return execSync(text, { cwd });
    });
  }
  return count;
}

itUnless(!recordsReads(top) && "needs a file system with access times")(
  "runs a script once if only unread files and ciphertexts differ",
  async () => {
    const changed = { settings: "a: 1\nencryptionsalt: v1:two\n", "state/stack": "format 2" };
    expect(await runsOf("cat settings", changed)).toBe(1);
  },
);

it.each([
  ["cat settings", { settings: "a: 2\nencryptionsalt: v1:one\n" }],
  ["cat state/stack", { "state/stack": "format 2" }],
  ["mv state/stack moved; cat moved", { "state/stack": "format 2" }],
  ["ls state", { "state/lock": "" }],
  ["test -e policy || echo none", { policy: "" }],
])("runs `%s` again with %j", async (script, changed) => {
  expect(await runsOf(script, changed)).toBe(2);
});

it("runs another script on the same files", async () => {
  expect(await runsOf("echo one", {}, "echo two")).toBe(2);
});
