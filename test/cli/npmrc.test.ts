import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { allowSource, forbidFetching } from "../../cli/shared/project/npmrc";

let folder: string;
beforeEach(() => (folder = mkdtempSync(join(tmpdir(), "npmrc-"))));
afterEach(() => rmSync(folder, { recursive: true }));
const file = () => join(folder, ".npmrc");
const read = () => (existsSync(file()) ? readFileSync(file(), "utf8") : "");

it.each([
  ["git+https://example.com/p2p-fleet.git#v1", "allow-git=root\n"],
  ["git+file:///srv/p2p-fleet", "allow-git=root\n"],
  ["git@example.com:acme/p2p-fleet", "allow-git=root\n"],
  ["github:acme/p2p-fleet", "allow-git=root\n"],
  ["acme/p2p-fleet#main", "allow-git=root\n"],
  ["https://example.com/p2p-fleet.tgz", "allow-remote=root\n"],
  ["file:../p2p-fleet.tgz", ""],
  ["vendor/p2p-fleet.tgz", ""],
  ["^0.11.0", ""],
])("gives npm 12 what it needs for %s", (spec, line) => {
  expect([allowSource(folder, spec), read()]).toEqual([line !== "", line]);
});

it("keeps the team's lines, and its own choice", () => {
  writeFileSync(file(), "fund=false");
  for (let round = 0; round < 2; round++) allowSource(folder, "github:a/b");
  expect(read()).toBe("fund=false\nallow-git=root\n");
  writeFileSync(file(), "allow-git = all\n");
  expect([allowSource(folder, "github:a/b"), read()]).toEqual([false, "allow-git = all\n"]);
});

it("keeps npx from fetching, in a project as in this repository", () => {
  expect([forbidFetching(folder), forbidFetching(folder)]).toEqual([true, false]);
  expect(read()).toBe("yes=false\n");
  expect(readFileSync(join(__dirname, "../../.npmrc"), "utf8")).toMatch(/^yes=false$/m);
});
