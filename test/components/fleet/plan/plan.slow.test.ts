/** The plan of the whole program on simulated hosts. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stepEntries } from "../../../../components/fleet/plan/steps";
import { driftChange } from "../../../../components/fleet/plan/values";
import { TRAINING } from "../../../../lab/simulation/host";
import { Repository } from "../../../cli/deploy/repository";
import { SimulatedStack, sourceAt, withoutWaiting } from "../../../simulation/stack";
import { expectGolden } from "../../host/golden";
import { recapOf, screensOf } from "./screens";

withoutWaiting();

const SETTINGS = {
  source: sourceAt(1),
  env: { THREADS: "4" },
  paths: { enabled: true },
  identitySecret: "ab".repeat(32),
};
const NEXT = { ...sourceAt(1), commit: "b".repeat(40) };

async function installed(count: number, more = {}): Promise<SimulatedStack> {
  const stack = new SimulatedStack(Array.from({ length: count }, (_, index) => `h${index + 1}`));
  stack.settings = { ...SETTINGS, ...more };
  await stack.up();
  return stack;
}

const screens = async (stack: SimulatedStack) => screensOf(await recapOf(stack, "preview"));
const terminal = async (stack: SimulatedStack) => (await screens(stack)).terminal;

it("has at most 15 lines for a commit or a variable on 45 hosts that play games", async () => {
  const stack = await installed(45);
  stack.hosts.moreFacts = (name) => ({
    runningJobs: [
      { ...TRAINING, kind: "selfplay", program: "play.py", pid: Number(name.slice(1)) },
    ],
  });
  const changes = { commit: { source: NEXT }, variable: { env: { THREADS: "8" } } };
  for (const [name, change] of Object.entries(changes)) {
    stack.settings = { ...SETTINGS, ...change };
    for (const [medium, text] of Object.entries(await screens(stack))) {
      expectGolden(`${name}-${medium}.txt`, text, __dirname);
      // A comment's step is Markdown, whose blank lines and fences a reader does not see.
      const seen = text.split("\n").filter((line) => !/^\s*(```\w*)?$/.test(line));
      expect(seen.length).toBeLessThanOrEqual(15);
    }
  }
});

it("has what cannot be undone before the restarts, and marks the hosts that were not probed", async () => {
  const stack = await installed(9, { firewall: false });
  Object.assign(stack.settings, { source: NEXT, rollout: { endJobs: true } });
  delete stack.entries["h9"];
  stack.edit("h8", { status: "retired" });
  stack.hosts.faults.set("h7", "off").set("h6", "training").set("h5", "stopped");
  expectGolden("mixed.txt", (await screens(stack)).comment, __dirname);
});

it("starts from what the hosts run, whatever the state says", async () => {
  const stack = await installed(4);
  expect(await terminal(stack)).toMatch(
    /^Plan: no changes to the fleet\.\nExpected after up:\nFleet: green/,
  );
  const { outputs } = stack;
  stack.settings = { ...SETTINGS, env: { THREADS: "16" }, limit: "h4" };
  await stack.up();
  Object.assign(stack, { outputs, settings: SETTINGS });
  expect(await terminal(stack)).toContain("Changed values:\n  h4: THREADS: 16 → 4\nExpected");
});

it("shows a value as it was written, on one line", async () => {
  const stack = await installed(3, { env: { GREETING: "Hello", GONE: "1" } });
  stack.settings["env"] = { GREETING: "Hello, world", BANNER: "one\ntwo", EMPTY: "" };
  const { comment } = await screens(stack);
  for (const line of [
    "GREETING: Hello → Hello, world",
    'BANNER: (not set) → "one\\ntwo"',
    'EMPTY: (not set) → ""',
    "GONE: 1 → (not set)",
  ])
    expect(comment).toContain(`\n    ${line}\n`);
});

it("shows each host's own edit, but a value that only follows from a setting once", async () => {
  const stack = await installed(8);
  const names = Object.keys(stack.entries);
  for (const name of names) stack.edit(name, { p2p_env: { OWN: name } });
  Object.assign(stack.settings, { paths: { enabled: false } });
  const screen = await terminal(stack);
  expect(screen.match(/OWN: .*/g)).toEqual(names.map((name) => `OWN: (not set) → ${name}`));
  expect(screen.match(/RINGRIFT_P2P_ADVERTISE_HOST: .*/g)).toEqual([
    expect.stringMatching(/ \(h1\) → 198\.51\.100\.1 \(on h1; P2P_DETAILS=1 shows the others\)$/),
  ]);
});

it("names a commit that the repository does not have", async () => {
  const folder = mkdtempSync(join(tmpdir(), "plan-source-"));
  try {
    const repository = new Repository(join(folder, "r"));
    const source = { repository: repository.folder, commit: repository.commit("First") };
    const stack = await installed(3, { source });
    stack.settings["source"] = { ...source, commit: NEXT.commit };
    expect((await screens(stack)).comment).toMatch(/Fleet: yellow .*not have the commit b{12}/);
  } finally {
    rmSync(folder, { recursive: true });
  }
});

it("keeps each host's commit in the outputs, also while the host is off", async () => {
  const stack = await installed(5);
  stack.settings["source"] = NEXT;
  stack.hosts.faults.set("h5", "off");
  expect((await stack.up()).outputs.hosts).toMatchObject({
    h4: { commit: NEXT.commit },
    h5: { commit: SETTINGS.source.commit },
  });
});

it("hides what may be a secret in an edited file", () => {
  const detail =
    '-CLUSTER_TOKEN="planted-1"\n-WEBHOOK=https://hooks.slack.com/planted-2\n-PORT="1"';
  const drift = { what: "node.conf", want: "0123456789ab", is: "edited: ba9876543210", detail };
  expect(driftChange(drift).lines).toEqual([
    "-CLUSTER_TOKEN=(hidden)",
    "-WEBHOOK=(hidden)",
    '-PORT="1"',
  ]);
});

it("shows the inputs of other resources without their secrets", () => {
  const urn = "urn:pulumi:prod::p2p::cloudflare:index/tunnel:Tunnel::gpu-7";
  const secret = { "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270" };
  const before = {
    name: "old",
    tunnelSecret: "planted",
    login: { user: "a", password: "planted" },
  };
  const after = { name: "new", tunnelSecret: secret, login: { user: "b", password: "planted-2" } };
  const entries = stepEntries({ op: "update", urn, before, after });
  expect(entries).toMatchObject([
    { name: "Tunnel gpu-7", lines: expect.arrayContaining(["name: old → new"]) },
  ]);
  expect(JSON.stringify(entries)).not.toContain("planted");
});

it("does not take the state of the SSH host keys for a secret", () => {
  const drift = { what: "ssh host keys", is: "not kept", want: "kept in /workspace" };
  expect(driftChange(drift).text).toBe("not kept → kept in /workspace");
  expect(driftChange({ ...drift, what: "cluster token" }).text).toBe("(hidden) → (hidden)");
});
