/** Runs the generated workflow against a mock GitHub and a stand-in for Pulumi. test/e2e/workflow.soak.test.ts uses a lab. */

import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type JobResult, runWorkflow, type Trigger } from "./actionsRunner";
import { GitHubServer } from "./githubServer";
import { fleet, root } from "./run";

const top = mkdtempSync(join(tmpdir(), "workflow-run-"));
const folder = join(top, "team");
const calls = join(top, "calls");
const REVIEWERS = [{ type: "required_reviewers", reviewers: [{ type: "User" }] }];
const NEWER = "f".repeat(40);
const sh = (script: string) => execFileSync("sh", ["-ec", script], { cwd: folder }).toString();

let github: GitHubServer;
let api: string;
let head: string;
let keys: string;

beforeAll(() => {
  expect(fleet(["init", folder, "--yes"])).toMatchObject({ code: 0 });
  // A small package that starts this checkout, so that `npm ci` downloads nothing.
  mkdirSync(join(folder, "cli"));
  const files = {
    "cli/package.json": '{ "name": "p2p-fleet", "version": "1.0.0", "bin": { "fleet": "fleet" } }',
    "cli/fleet": `#!/bin/sh\nexec node '${join(root, "bin", "fleet.js")}' "$@"\n`,
    "package.json": '{ "dependencies": { "p2p-fleet": "file:cli" } }',
  };
  for (const [path, text] of Object.entries(files))
    writeFileSync(join(folder, path), text, { mode: 0o755 });
  head = sh(`npm install --package-lock-only --offline --no-audit > /dev/null
    git init --quiet --initial-branch=main && git add .
    git -c user.name=test -c user.email=test@example.com commit --quiet -m "The fleet"
    git rev-parse HEAD`).trim();
  keys = sh(`for name in first second; do
    ssh-keygen -q -t ed25519 -N '' -C $name-key -f ../$name && cat ../$name && echo; done`);
});
afterAll(() => rmSync(top, { recursive: true }));
beforeEach(async () => {
  github = new GitHubServer();
  api = await github.listen();
  github.heads.set("main", head);
  rmSync(calls, { force: true });
});
afterEach(() => github.close());

async function start(
  trigger: Trigger,
  { light = "green", code = 0, key = keys } = {},
): Promise<{ jobs: Record<string, JobResult>; ran: string; deployed: boolean }> {
  const recap = {
    light,
    reasons: [],
    voters: { declared: 1, effective: 1, quorum: 1, margin: 0 },
    groups: [],
    providers: [],
    notes: [],
    debts: [],
    paid: [],
    retry: null,
  };
  const script = `#!/bin/sh
echo "$1" >> '${calls}'
[ "$1" = preview ] || exit 0
echo '${JSON.stringify(recap)}' > "$P2P_PREVIEW_RECAP"
exit ${code}
`;
  writeFileSync(join(top, "pulumi"), script, { mode: 0o755 });
  const env = {
    PATH: process.env["PATH"],
    FLEET_PULUMI: join(top, "pulumi"),
    npm_config_offline: "true",
    npm_config_audit: "false",
    npm_config_update_notifier: "false",
  };
  const settings = { vars: { FLEET_CI: "on" }, secrets: { FLEET_SSH_KEY: key } };
  const jobs = await runWorkflow({ folder, github, api, env, ...settings }, trigger);
  const ran = Object.entries(jobs)
    .filter(([, { result }]) => result !== "skipped")
    .map(([name, { result }]) => `${name}: ${result}`);
  const deployed = existsSync(calls) && /^up$/m.test(readFileSync(calls, "utf8"));
  return { jobs, ran: ran.join(", "), deployed };
}

describe("without required reviewers", () => {
  it("a push ends after the preview, and says how to deploy", async () => {
    const { jobs, ran, deployed } = await start({ name: "push" });
    expect({ ran, deployed }).toEqual({ ran: "preview: success", deployed: false });
    expect(jobs["preview"]?.summary).toContain(
      `Run workflow, with the commit ${head.slice(0, 12)}`,
    );
  });

  it("a start by hand deploys, with every key of the secret in the agent", async () => {
    const trigger = { name: "workflow_dispatch", inputs: { commit: head.slice(0, 12) } } as const;
    const { jobs, ran, deployed } = await start(trigger, { key: keys.replaceAll("\n", "\r\n") });
    expect({ ran, deployed }).toEqual({ ran: "preview: success, up: success", deployed: true });
    expect(jobs["up"]?.log).toMatch(/first-key \(ED25519\)\n.* second-key \(ED25519\)\n/);
  });

  it("a start by hand on another branch does nothing", async () => {
    expect((await start({ name: "workflow_dispatch", ref: "refs/heads/idea" })).ran).toBe("");
  });

  it("a start by hand does not deploy after a failed preview, even of a red fleet", async () => {
    const { ran, deployed } = await start({ name: "workflow_dispatch" }, { light: "red", code: 1 });
    expect({ ran, deployed }).toEqual({ ran: "preview: failure", deployed: false });
  });
});

describe("with required reviewers", () => {
  beforeEach(() => github.environments.set("fleet", REVIEWERS));

  it("a push deploys once it is approved, also to a red fleet", async () => {
    const { jobs, ran, deployed } = await start({ name: "push" }, { light: "red" });
    expect({ ran, deployed }).toEqual({ ran: "preview: success, up: success", deployed: true });
    expect(jobs["up"]?.summary).toContain("is the head of main, approved by grace");
  });

  it("a commit is refused if main moves on during the wait", async () => {
    const whileWaiting = () => github.heads.set("main", NEWER);
    const { jobs, ran, deployed } = await start({ name: "push", whileWaiting });
    expect({ ran, deployed }).toEqual({ ran: "preview: success, up: failure", deployed: false });
    expect(jobs["up"]?.log).toContain("is no longer the head of main");
  });

  it("a missing key is named, and nothing is deployed", async () => {
    const { jobs, ran } = await start({ name: "push" }, { key: "" });
    expect(ran).toBe("preview: failure");
    expect(jobs["preview"]?.log).toContain("::error::The secret FLEET_SSH_KEY must hold");
  });

  it.each([
    ["team/fleet", "check: success, preview: success", 1],
    ["stranger/fleet", "check: success", 0],
  ])("a pull request from %s never deploys", async (name, expected, comments) => {
    const request = github.add({ pull_request: {} });
    const event = { pull_request: { number: 1, head: { repo: { full_name: name } } } };
    const { ran } = await start({ name: "pull_request", ref: "refs/pull/1/merge", event });
    expect(ran).toBe(expected);
    expect(request.comments).toHaveLength(comments);
  });

  it("the schedule only looks for drift", async () => {
    expect((await start({ name: "schedule" }, { code: 7 })).ran).toBe("drift: success");
    expect(github.writes).toEqual(["POST issues"]);
  });
});
