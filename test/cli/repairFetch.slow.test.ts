/** `fleet repair --fetch` with real git: an operator's checkout, the remote, and the timer's checkout. */

import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { takeConfirmedFiles } from "../../cli/repair/fetch";
import {
  fileDigest,
  INVENTORY,
  PROGRAM,
  programDigest,
} from "../../components/features/repair/programDigest";
import { type Confirmation } from "../../components/features/repair/state";

const [STACK, HOSTS] = ["Pulumi.prod.yaml", "distributed_hosts.yaml"];
const start = process.cwd();
let root: string;
let operator: string;
let timer: string;
let confirmed: Confirmation;

function git(cwd: string, ...words: string[]): string {
  const identity = ["-c", "user.name=test", "-c", "user.email=test@example.org"];
  return execFileSync("git", [...identity, ...words], { cwd, encoding: "utf8", stdio: "pipe" });
}

const read = (folder: string, file: string): string => readFileSync(join(folder, file), "utf8");
const version = (number: number) => ({
  [STACK]: `config:\n  p2p:probeSeconds: ${number}\n`,
  [HOSTS]: `hosts: {} # ${number}\n`,
});
const timerFiles = () => ({ [STACK]: read(timer, STACK), [HOSTS]: read(timer, HOSTS) });
const take = (isDryRun = false) => takeConfirmedFiles("prod", confirmed, isDryRun);

function write(folder: string, files: Record<string, string>): void {
  for (const [file, text] of Object.entries(files)) writeFileSync(join(folder, file), text);
}

function push(files: Record<string, string>): void {
  write(operator, files);
  git(operator, "add", ".");
  git(operator, "commit", "-m", "change");
  git(operator, "push", join(root, "remote"), "main");
}

/** Confirms the operator's files, as `up` does. */
function confirm(inventory = HOSTS): void {
  const inputs = {
    [PROGRAM]: programDigest(operator),
    [INVENTORY]: fileDigest(read(operator, inventory)),
  };
  const stackFile = fileDigest(read(operator, STACK));
  confirmed = { at: "", inputs, stackFile, rollbacks: [], checkouts: {} };
}

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "repair-fetch-"));
  // The project is a folder of its repository.
  [operator, timer] = [join(root, "operator", "my fleet"), join(root, "timer", "my fleet")];
  git(root, "init", "--bare", "-b", "main", "remote");
  git(root, "init", "-b", "main", "operator");
  mkdirSync(operator);
  push({ "Pulumi.yaml": "name: mine\nruntime: nodejs\n", "index.js": "// first", ...version(1) });
  git(root, "clone", "--depth=1", `file://${root}/remote`, "timer");
  process.chdir(timer);
  push(version(2));
  confirm();
});

afterEach(() => {
  process.chdir(start);
  rmSync(root, { recursive: true });
});

it("follows one deploy after another, and git pull still works", () => {
  for (const number of [3, 1, 4]) {
    push(version(number));
    confirm();
    expect([take(), timerFiles()]).toEqual([
      { taken: [STACK, HOSTS], problem: null },
      version(number),
    ]);
  }
  git(timer, "pull", "--ff-only");
  expect(git(timer, "status", "--porcelain")).toBe("");
});

it("takes nothing that was merged after the last up", () => {
  push({ ...version(3), "index.js": "// second", "package.json": "{}" });
  take();
  expect(timerFiles()).toEqual(version(2));
  expect(git(timer, "status", "--short")).toBe(`M  ${STACK}\nM  ${HOSTS}\n`);
});

it("takes an inventory that has moved", () => {
  push({ [STACK]: "config:\n  p2p:inventory: new.yaml\n", "new.yaml": "hosts: {}\n" });
  confirm("new.yaml");
  expect([take().taken, read(timer, "new.yaml")]).toEqual([[STACK, "new.yaml"], "hosts: {}\n"]);
});

it("follows the main branch from a detached HEAD, and needs no remote once it has the files", () => {
  git(timer, "checkout", "--detach");
  take();
  renameSync(join(root, "remote"), join(root, "gone"));
  expect([take(), timerFiles()]).toEqual([{ taken: [], problem: null }, version(2)]);
});

it("only names the files in a dry run", () => {
  expect([take(true).taken, timerFiles()]).toEqual([[STACK, HOSTS], version(1)]);
});

const edit = () => write(timer, { [HOSTS]: "# mine\n" });
const EDITED = /hosts.yaml has a local edit/;

it.each<[string, RegExp, (() => unknown)[]]>([
  ["one is edited", EDITED, [edit]],
  ["one that it took is edited", EDITED, [take, edit]],
  [
    "an edit is only staged",
    EDITED,
    [edit, () => git(timer, "add", "."), () => write(timer, version(1))],
  ],
  ["an edit is committed", EDITED, [edit, () => git(timer, "commit", "-am", "mine")]],
  [
    "one is not pushed",
    /origin\/main .*hosts.yaml/,
    [() => write(operator, { [HOSTS]: "{}" }), confirm],
  ],
  [
    "a person has pulled newer ones",
    /no new commit/,
    [() => push(version(3)), () => git(timer, "pull")],
  ],
  ["the program has changed", /update the program/, [() => push({ "index.js": "" }), confirm]],
  [
    "the remote is gone",
    /^git fetch has failed/,
    [() => git(timer, "remote", "set-url", "origin", join(root, "gone"))],
  ],
])("keeps both files if %s", (_, problem, steps) => {
  for (const step of steps) step();
  const before = timerFiles();
  expect(take()).toEqual({ taken: [], problem: expect.stringMatching(problem) as string });
  expect(timerFiles()).toEqual(before);
});
