/** `fleet diff` and `fleet ci check` in a repository, without a state, a passphrase or the Pulumi CLI. */

import { execFileSync, spawnSync } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stringify } from "yaml";
import { type Entry, entryOf, hostKeyOf } from "../../lab/simulation/inventory";

jest.setTimeout(240_000);

const repository = mkdtempSync(join(tmpdir(), "diff-"));
const project = join(repository, "fleet");
const sha256 = { x86_64: "a".repeat(64) };
const SETTINGS = {
  "p2p:tailnet": { version: "1.102.2", sha256, policy: { base: "policy.hujson" } },
  "p2p:cloudflare": {
    accountId: "a".repeat(32),
    zone: "example.com",
    cloudflared: { version: "2026.8.2", sha256 },
  },
  "p2p:relay": "open",
  "p2p:ringrift": true,
  "p2p:onboarding": "automatic",
  "p2p:env": { A: "1", B: "2" },
  "p2p:identitySecret": { secure: "v1:identity" },
  "p2p:cloudflareSecret": { secure: "v1:tunnels" },
  "p2p:secretEnv": { "vast-1": { API_KEY: { secure: "v1:first" } } },
  "p2p:mirror": { secure: "v1:mirror" },
};

const rental = (name: string, provider = "vast"): [string, Entry] => [
  name,
  {
    ssh_host: `ssh.${provider}.example.com`,
    ssh_port: 2000 + Number(/\d+/.exec(name)),
    ssh_host_key: hostKeyOf(name),
    provider,
    is_container: true,
    ringrift_path: "/workspace/r/ai-service",
    p2p_enabled: true,
  },
];
const VOTERS = ["hub-1", "hub-2", "hub-3"];
const HOSTS: [string, Entry][] = [
  ...VOTERS.map((name): [string, Entry] => [
    name,
    { ...entryOf(name), provider: "hetzner", role: name === "hub-1" ? "coordinator" : "backbone" },
  ]),
  ...Array.from({ length: 42 }, (_, index) => rental(`vast-${index + 1}`)),
];

const write = (file: string, text: string) => writeFileSync(join(project, file), text);
const writeHosts = (hosts = HOSTS, voters = VOTERS, head = "") =>
  write(
    "distributed_hosts.yaml",
    head + stringify({ p2p_voters: voters, hosts: Object.fromEntries(hosts) }),
  );
const writeSettings = (more = {}, stack = "prod") =>
  write(`Pulumi.${stack}.yaml`, stringify({ config: { ...SETTINGS, ...more } }));
const git = (...args: string[]) =>
  execFileSync("git", ["-c", "user.name=test", "-c", "user.email=test@example.com", ...args], {
    cwd: repository,
    encoding: "utf8",
    stdio: "pipe",
  }).trim();

function fleet(args: string[], env = {}, cwd = project) {
  const argv = [join(__dirname, "../../bin/fleet.js"), ...args];
  const bare = {
    PATH: process.env["PATH"],
    HOME: repository,
    FLEET_PULUMI: "/nonexistent",
    ...env,
  };
  return spawnSync(process.execPath, argv, { cwd, env: bare, encoding: "utf8" });
}

function diff(...args: string[]): string[] {
  const { status, stdout, stderr } = fleet(["diff", "--stack", "prod", ...args]);
  expect([status, stderr]).toEqual([0, ""]);
  return stdout.trimEnd().split("\n");
}

let base: string;
beforeAll(() => {
  mkdirSync(project);
  write("Pulumi.yaml", "name: team\nruntime: nodejs\nmain: index.js\n");
  write("index.js", 'require("node:fs").writeFileSync("ran", "");\n');
  write("policy.hujson", '{"grants": [{"src": ["group:a"], "dst": ["tag:db"], "ip": ["5432"]}]}');
  writeHosts();
  writeSettings();
  git("init", "--initial-branch=main");
  git("add", ".");
  git("commit", "-m", "Add the fleet");
  base = git("rev-parse", "HEAD");
});
afterEach(() => {
  git("reset", "--hard", base);
  git("clean", "-fd");
});
afterAll(() => rmSync(repository, { recursive: true }));

it.each(["vast", "runpod"])("shows a new rental at %s beside 45 hosts in 25 lines", (provider) => {
  writeHosts([...HOSTS, rental("gpu-99", provider)]);
  const lines = diff();
  expect(lines.length).toBeLessThanOrEqual(25);
  const expected = [
    `converged at HEAD (${base.slice(0, 7)})`,
    `an auth key for tag:${provider}-nodes`,
    "tunnel gpu-99: created",
    "DNS name gpu-99.example.com; ingress http://localhost:8779",
    "the daemon, tailscaled, cloudflared, forwarder",
    "hub-1: restart the daemon, so that new hosts get training jobs",
  ];
  for (const text of expected) expect(lines.join("\n")).toContain(text);
});

it("calls an error an error, shows a new warning, and ends with the step", () => {
  writeHosts([...HOSTS, ["gpu-98", { ...rental("gpu-98")[1], ssh_port: "none", ssh_usr: "a" }]]);
  const text = diff().join("\n");
  expect(text).toMatch(/^Plan: .*\nErrors in the inventory:\n.*hosts\.gpu-98\.ssh_port/);
  expect(text).toMatch(/\nWarnings:\n(.*\n)?.*hosts\.gpu-98\.ssh_usr/);
  expect(text).toMatch(/\nNext:\n.*Correct the errors.*\n +npx fleet check --stack prod$/);
});

it("does not call another DNS name irreversible", () => {
  writeSettings({ "p2p:cloudflare": { ...SETTINGS["p2p:cloudflare"], zone: "example.org" } });
  const text = diff().join("\n");
  expect(text).toMatch(/Network and access:.*DNS name .*example\.org/s);
  expect(text).not.toContain("Cannot be undone");
});

it("shows nothing for comments, order and a default that is spelled out", () => {
  writeHosts([...HOSTS].reverse(), [...VOTERS].reverse(), "# A comment.\n");
  writeSettings({ "p2p:env": { B: "2", A: "1" }, "p2p:state": "present" });
  write(
    "policy.hujson",
    '// A comment.\n{"grants": [{"ip": ["5432"], "src": ["group:a"], "dst": ["tag:db"]},]}',
  );
  expect(diff()).toEqual([
    "Plan: no changes to the fleet.",
    expect.stringMatching(/^This assumes/),
  ]);
});

it("names what cannot be undone, and reads the files that the settings name", () => {
  writeHosts(HOSTS.slice(0, -1));
  write("policy.hujson", '{"grants": [{"src": ["group:b"], "dst": ["tag:db"], "ip": ["5432"]}]}');
  write("index.js", "// Another program.\n");
  const text = diff().join("\n");
  expect(text).toMatch(/^Cannot be undone:\n {2}vast-42:\n(  .*\n)* {2}tunnel vast-42: deleted/m);
  expect(text).toMatch(/-.*group:a.*\n.*\+.*group:b/);
  expect(text).toContain("differs in index.js");
  expect(existsSync(join(project, "ran"))).toBe(false);
});

it("only names secrets, also those that are not encrypted", () => {
  writeSettings({
    "p2p:secretEnv": { "vast-1": { API_KEY: { secure: "v1:planted" } } },
    "p2p:mirror": { secure: "v1:planted-mirror" },
    "p2p:clusterToken": "planted-in-clear",
    // Otherwise the token would restart every daemon.
    "p2p:requireAuth": false,
    "p2p:packageIndex": "https://user:planted@index.example.com/simple",
    "tailscale:apiKey": "planted-key",
  });
  const text = diff("--json").join("\n");
  expect(text).not.toMatch(/planted|\.invalid/);
  const { entries } = JSON.parse(text) as {
    entries: { section: string; name: string; text: string }[];
  };
  expect(entries).toContainEqual({
    section: "restarts",
    hosts: ["vast-1"],
    text: "restart the daemon",
  });
  expect(
    entries
      .filter(({ section }) => section === "settings")
      .map((one) => `${one.name}: ${one.text}`),
  ).toEqual([
    "p2p:clusterToken: added",
    "p2p:mirror: changed (secret)",
    "p2p:packageIndex: (not set) → (hidden)",
    "p2p:secretEnv.vast-1.API_KEY: changed",
    "tailscale:apiKey: added",
  ]);
});

it("shows a stack that is new, with the names of its own fleet", () => {
  writeSettings({ "p2p:fleetId": "staging" }, "staging");
  const text = diff("--stack", "staging").join("\n");
  for (const name of [
    "staging-hub-1.example.com",
    "staging-p2p.example.com",
    "tag:staging-p2p-voters",
  ])
    expect(text).toContain(name);
  expect(text).not.toMatch(/tag:(?!staging-|db)/);
});

it("explains an unknown commit and an invalid inventory", () => {
  expect(fleet(["diff", "nothing"])).toMatchObject({
    status: 2,
    stderr: expect.stringContaining('no commit "nothing"'),
  });
  write("distributed_hosts.yaml", "hosts: [");
  expect(fleet(["diff"])).toMatchObject({
    status: 1,
    stderr: expect.stringMatching(/working tree cannot be planned:\n.*yaml:1/),
  });
});

it.each([
  [2, /^.*\n### .*\n\n```.*\nPlan: [^]*A: 1 → 3\nThis assumes/],
  [1, /has not fetched the base/],
])("passes as the check of a pull request that is cloned with the depth %d", (depth, expected) => {
  writeSettings({ "p2p:env": { A: "3", B: "2" } });
  git("commit", "-am", "Change a variable");
  git(
    "reset",
    "--hard",
    git("commit-tree", "HEAD^{tree}", "-p", base, "-p", "HEAD", "-m", "Merge"),
  );
  const clone = join(repository, `clone-${depth}`);
  git("clone", `--depth=${depth}`, `file://${repository}`, clone);
  const env = {
    GITHUB_EVENT_NAME: "pull_request",
    GITHUB_BASE_REF: "trunk",
    GITHUB_STEP_SUMMARY: join(clone, "summary"),
  };
  expect(fleet(["ci", "check", "--stack", "prod"], env, join(clone, "fleet")).status).toBe(0);
  expect(readFileSync(env.GITHUB_STEP_SUMMARY, "utf8")).toMatch(expected);
});

it.each([".git/credentials.json", "ignored.json", "link.json"])(
  "does not print %s as a base policy",
  (name) => {
    for (const file of [".git/credentials.json", "ignored.json"])
      write(`../${file}`, '{"accounts": ["planted"]}');
    write("../.gitignore", "ignored.json\n");
    symlinkSync("ignored.json", join(repository, "link.json"));
    writeSettings({
      "p2p:tailnet": { version: "1.102.2", sha256, policy: { base: `../${name}` } },
    });
    const text = diff("--details").join("\n");
    expect(text).not.toContain("planted");
    expect(text).toContain(`${name}, so changes there are not shown`);
  },
);

it("shows the port that opens with the relay, also with an encrypted zone", () => {
  const older = {
    "p2p:relay": "on",
    "p2p:cloudflare": { ...SETTINGS["p2p:cloudflare"], zone: { secure: "v1:zone" } },
  };
  writeSettings(older);
  git("commit", "-am", "Close the relay");
  writeSettings({ ...older, "p2p:relay": "open" });
  expect(diff().join("\n")).toMatch(/firewall.*\+tcp:8779/);
});
