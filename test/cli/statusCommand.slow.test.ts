/** The forms and the argument of `fleet status` and `fleet logs`, against SSH servers in this process. */

import { readFileSync, copyFileSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { type FleetStatus } from "../../cli/shared/health/fleetStatus";
import { shellWord } from "../../hosts/shellWord";
import { run } from "../../lab/fleet/run";
import { itUnless, NEEDS_LINUX } from "../skip";
import { BAD, MockFleet, NAMES, OLD } from "./mockFleet";
import { root } from "./run";

const hosts = new MockFleet();
const FLEET = [process.execPath, join(root, "bin", "fleet.js"), "status", "--stack", "prod"];
const env = { PATH: process.env["PATH"], NO_COLOR: "1", XDG_CACHE_HOME: hosts.folder };
const status = (...args: string[]) => run([...FLEET, ...args], { cwd: hosts.folder, env });

async function onTerminal(...args: string[]) {
  const command = `stty cols 100; ${[...FLEET, ...args].map(shellWord).join(" ")} 2>/dev/null`;
  const { code, stdout } = await run(["script", "-qec", command, "/dev/null"], {
    cwd: hosts.folder,
    env,
  });
  return { code, stdout: stdout.replaceAll("\r", "") };
}

beforeAll(async () => {
  await hosts.start();
  const config = { "p2p:source": { repository: "/srv/r.git", commit: BAD }, "p2p:repair": true };
  writeFileSync(join(hosts.folder, "Pulumi.prod.yaml"), stringify({ config }));
});
afterAll(() => hosts.close());
beforeEach(() => {
  hosts.reset();
  for (const name of NAMES) hosts.change(name, { source: { commit: BAD, dirty: false } });
  hosts.notes = [{ kind: "pass", at: new Date().toISOString(), told: [], lockedSince: null }];
});

itUnless(NEEDS_LINUX)(
  "is short on a terminal, and full with --full and in a pipe, with one exit code",
  async () => {
    hosts.change("w1", { service: null, port: [], health: null, status: null });
    const [short, full, piped] = [await onTerminal(), await onTerminal("--full"), await status()];
    expect(short.stdout).toMatch(
      /^1 problem needs attention. 4 of 5 hosts are healthy, the commit is ccccccc, and v1 leads/,
    );
    expect(piped.stdout).toMatch(
      /^HOST +PROVIDER[^]*\ncommit +ccccccc on 5 hosts\nrepair +the last/,
    );
    // On a terminal the verdict comes first, and in a pipe the table that scripts read.
    const blocks = (text: string) =>
      text
        .replace(/\d+ s ago/, "")
        .split("\n\n")
        .sort();
    expect(blocks(full.stdout)).toEqual(blocks(piped.stdout));
    expect(full.stdout).toMatch(/^1 problem needs attention/);
    for (const { stdout } of [short, full, piped])
      expect(stdout).toMatch(/\n\nNext:\n.*\n +npx fleet up --stack prod --limit w1\n$/);
    expect([short.code, full.code, piped.code]).toEqual([1, 1, 1]);
  },
);

it("has the commits, the rollout and the last pass in the JSON, and they change no exit code", async () => {
  hosts.change("v1", { source: { commit: OLD, dirty: false } });
  const release = hosts.facts["w2"]?.release;
  hosts.change("w2", { release: release && { ...release, unfinished: true } });
  const { code, stdout } = await status("--json", "--strict");
  const told = JSON.parse(stdout) as FleetStatus;
  expect(told.hosts.map(({ commit }) => commit)).toEqual([OLD, BAD, BAD, BAD, BAD]);
  expect(told.rollout).toEqual({
    commit: BAD,
    done: ["v2", "v3", "w1"],
    switching: ["w2"],
    pending: ["v1"],
  });
  expect(told.repair).toMatchObject({ lastPass: { at: hosts.notes[0]?.at }, isOverdue: false });
  expect(code).toBe(0);
});

it.each([
  ["missing/page.html", "no such file"],
  ["Pulumi.prod.yaml/page.html", "a part of the path is not a directory"],
])("names the page %s if it cannot be written", async (page, reason) => {
  const { code, stderr } = await status("--html", page);
  expect([code, stderr]).toEqual([2, expect.stringContaining(`cannot write ${page}: ${reason}\n`)]);
});

it("fleet logs asks every deployed host if none is named", async () => {
  const { code, stdout } = await run([...FLEET.slice(0, 2), "logs"], { cwd: hosts.folder, env });
  expect([code, stdout.match(/^\w+/gm)?.sort()]).toEqual([0, NAMES]);
});

describe("its argument", () => {
  const path = join(hosts.folder, "w1");

  it("explains a host, also if a folder has its name", async () => {
    mkdirSync(path, { recursive: true });
    const { code, stdout } = await status("w1");
    expect([code, stdout]).toEqual([0, expect.stringMatching(/^w1: HEALTHY/)]);
  });

  it("is an inventory if such a file exists", async () => {
    rmSync(path, { recursive: true });
    copyFileSync(join(hosts.folder, "distributed_hosts.yaml"), path);
    const { stdout } = await status("w1", "--json");
    rmSync(path);
    expect((JSON.parse(stdout) as FleetStatus).hosts).toHaveLength(NAMES.length);
  });

  it.each([
    [["w11"], /"w11" is not a file, and not a host of .*\n.*"w1"/],
    [["gone.yaml"], /cannot read gone.yaml/],
    [["w1", "--html", "page.html"], /--html shows the whole fleet/],
    [["--history", "--html", "page.html"], /--html shows the present/],
  ])("refuses %j with exit code 2", async (args, message) => {
    const { code, stdout, stderr } = await status(...args);
    expect([code, stdout, stderr]).toEqual([2, "", expect.stringMatching(message)]);
  });
});

it("begins the page with a stopped host and its next command", async () => {
  hosts.change("w1", { service: null, port: [], health: null, status: null });
  await status("--html", "page.html");
  const [top] = readFileSync(join(hosts.folder, "page.html"), "utf8").split('<div class="cards">');
  expect(top).toMatch(/<li><div>w1: .*<code>npx fleet up --stack prod --limit w1<\/code>/);
});
