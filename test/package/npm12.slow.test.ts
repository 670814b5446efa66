/** The documented installation from Git, with npm 12, which refuses that by default. */

import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { linesOf } from "../e2e/reader";

jest.setTimeout(300_000);

const folder = mkdtempSync(join(tmpdir(), "npm12-"));
const shell = (script: string, cwd: string) =>
  execFileSync("bash", ["-ec", script], { cwd: join(folder, cwd), stdio: "pipe" });
const withNpm12 = (lines: readonly string[]) =>
  [`npm() { node ${folder}/package/bin/npm-cli.js --no-audit "$@"; }`, ...lines]
    .join("\n")
    .replaceAll("https://HOST/REPO.git", `file://${folder}/repository`);

beforeAll(() => {
  shell("npm pack npm@12.2.3 --silent && tar xf npm-12*.tgz", ".");
  mkdirSync(join(folder, "repository"));
  writeFileSync(join(folder, "repository/package.json"), '{"name":"p2p-fleet","version":"1.0.0"}');
  shell(
    "git init -q; git add -A; git -c user.name=t -c user.email=t@example.org commit -qm first",
    "repository",
  );
});
afterAll(() => rmSync(folder, { recursive: true }));

function install(name: string, lines: readonly string[]): boolean {
  mkdirSync(join(folder, name));
  writeFileSync(join(folder, name, "package.json"), "{}");
  shell(withNpm12([...lines, "npm ci"]), name);
  return existsSync(join(folder, name, "node_modules/p2p-fleet/package.json"));
}

it.each([
  ["README.md", "Your own fleet"],
  ["docs/start/tutorial.md", "Install"],
])("works as %s shows it, and so does a later npm ci", (page, heading) => {
  const lines = linesOf(page, heading).filter((line) => /^(echo|npm) /.test(line));
  expect(install(heading, lines)).toBe(true);
  expect(() => install(`${heading} alone`, lines.slice(-1))).toThrow("EALLOWGIT");
});
