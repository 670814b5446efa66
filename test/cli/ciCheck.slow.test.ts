/** Tries `fleet init`, `fleet ci check` and `fleet diff` on a small project in a subfolder of a repository. */

import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { checkChange } from "../../cli/ci/change";
import { SECRETS } from "../../components/fleet/settings/secrets";
import { entryOf } from "../../lab/simulation/inventory";
import { fleet } from "./inProcess";

jest.mock("../../bin/runtime/declare.js", () =>
  jest.requireActual<object>("../../components/program/declare"),
);

const [home, root] = [process.cwd(), mkdtempSync(join(realpathSync(tmpdir()), "check-"))];
const project = join(root, "deploy", "fleet");
const git = (...args: string[]) =>
  execFileSync("git", ["-c", "user.name=test", "-c", "user.email=test@example.com", ...args], {
    cwd: root,
    stdio: "pipe",
  });
const commit = () => git("commit", "-am", "Change the fleet");

const TAILNET = { version: "1.102.2", sha256: { x86_64: "a".repeat(64) } };
const TYPO = { "p2p:tailnet": { ...TAILNET, policy: { base: "polcy.hujson" } } };
const BROKEN = { "p2p:maxParallel": "many" };

function settings(more: object, rest = {}): void {
  const config = { "p2p:identitySecret": { secure: "v1:a" }, "p2p:tailnet": TAILNET, ...more };
  writeFileSync("Pulumi.prod.yaml", stringify({ config, ...rest }));
}

beforeAll(async () => {
  git("init", "--initial-branch=main");
  await fleet(["init", project, "--yes", "--no-install"]);
  process.chdir(project);
  const hosts = { h1: { ...entryOf("h1"), role: "coordinator" } };
  writeFileSync("distributed_hosts.yaml", stringify({ p2p_voters: ["h1"], hosts }));
  settings({});
  git("add", ".");
  commit();
  git("tag", "start");
});
afterEach(() => {
  git("reset", "--hard", "start");
  process.chdir(project);
});
afterAll(() => {
  process.chdir(home);
  rmSync(root, { recursive: true });
});

it("writes the workflow at the root, with every command in the project's folder", () => {
  const [workflow = "", action = ""] = ["workflows/fleet.yml", "actions/fleet/action.yml"].map(
    (file) => readFileSync(join(root, ".github", file), "utf8"),
  );
  const inProject = { "working-directory": "deploy/fleet" };
  expect(parse(workflow).defaults.run).toEqual(inProject);
  const steps = (parse(action).runs.steps as object[]).filter((step) => "run" in step);
  expect(steps).toMatchObject([inProject, inProject, inProject]);
  expect(workflow + action).not.toMatch(/hashFiles\('(?!deploy\/fleet\/)/);
});

it("tells a second project how to get a workflow", async () => {
  const { stdout } = await fleet(["init", join(root, "other"), "--yes", "--no-install"]);
  expect(stdout).toMatch(/warning: GitHub runs only .* subfolder other\. .*working-directory/);
});

it("fails for a new ID, and says how a stack proceeds that was never deployed", async () => {
  settings({ "p2p:fleetId": "prod" });
  const { code, stdout } = await fleet(
    ["ci", "check", "-s", "prod", "--base", "HEAD"],
    "",
    project,
  );
  expect([code, stdout]).toEqual([1, expect.stringContaining("add --never-deployed")]);
  expect(await checkChange("prod", "HEAD", true)).toMatchObject({ isRefused: false });
});

it.each([
  ["a misspelt policy", true, { "p2p:maxParallel": 2 }, TYPO],
  ["a misspelt policy on a broken base", true, BROKEN, TYPO],
  ["the repair of a broken base", false, BROKEN, {}],
  ["a policy that the base lacks too", false, TYPO, { ...TYPO, "p2p:maxParallel": 2 }],
])("judges %s (refused: %s)", async (_, isRefused, base, change) => {
  settings(base);
  commit();
  settings(change);
  expect(await checkChange("prod", "HEAD")).toMatchObject({ isRefused });
});

it.each([null, "unknown"])("passes with the missing base %s", async (base) => {
  expect(await checkChange("prod", base)).toMatchObject({ isRefused: false });
});

it("passes what ESC or the arguments of new Fleet may correct", async () => {
  const passes = (source: string) => ({ isRefused: false, text: expect.stringContaining(source) });
  settings(TYPO, { environment: ["prod"] });
  expect(await checkChange("prod", "HEAD")).toEqual(passes("ESC"));
  settings(TYPO);
  writeFileSync("index.js", 'const { Fleet } = require("p2p-fleet");\nnew Fleet("a", {});\n');
  expect(await checkChange("prod", "HEAD")).toEqual(passes("new Fleet"));
});

it("can plan with every secret encrypted", async () => {
  const secrets = SECRETS.map((name) => [`p2p:${name}`, { secure: `v1:${name}` }]);
  const program = { version: "3.5.0", sha256: TAILNET.sha256 };
  const monitoring = { hosts: ["h1"], prometheus: program, alertmanager: program };
  settings({ ...Object.fromEntries(secrets), "p2p:monitoring": monitoring });
  expect((await checkChange("prod", "HEAD")).text).toContain("Plan: 1 host to change");
});

it("says that a branch is behind", async () => {
  settings({ "p2p:maxParallel": 2 });
  commit();
  git("tag", "newer");
  const diff = async (ref: string) => (await fleet(["diff", ref], "", project)).stdout;
  expect(await diff("start")).not.toContain("behind");
  git("reset", "--hard", "start");
  expect(await diff("newer")).toContain("Warnings:\n  this branch is 1 commit behind newer");
});

it("follows a project that has moved", async () => {
  settings({ "p2p:maxParallel": 2 });
  process.chdir(root);
  git("mv", "deploy/fleet", "infra");
  const { stdout } = await fleet(["diff"], "", join(root, "infra"));
  expect(stdout.split("\n").slice(0, -4)).toEqual([
    "Plan: 1 changed setting.",
    "Changed settings:",
    "  p2p:maxParallel: (not set) → 2",
    expect.stringMatching(
      /^Unchanged since HEAD \(\w+\): 1 warning \(npx fleet check --stack prod\)$/,
    ),
    expect.stringMatching(/^This assumes that the fleet is converged at HEAD/),
    "Note: the project has moved here from deploy/fleet; check the paths in your workflow.",
  ]);
});
