/** `fleet restart`, `rollback`, `drain` and `status --history` against SSH servers in this process. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { parseDocument } from "yaml";
import { type FleetStatus } from "../../cli/shared/health/fleetStatus";
import { type OperationReport } from "../../cli/shared/restarts/results";
import { type Facts } from "../../components/host/facts";
import { type HistoryEntry } from "../../components/host/facts/history";
import { type RunningJob } from "../../components/host/facts/jobs";
import { FORMAT } from "../../components/shared/version";
import { commandsToRun } from "../docs/commandsToRun";
import { eventually } from "../eventually";
import { BAD, healthy, MockFleet, NAMES, OLD, OLDER } from "./mockFleet";
import { root } from "./run";

const hosts = new MockFleet();
const BIN = join(root, "bin", "fleet.js");
const env = {
  PATH: process.env["PATH"],
  NO_COLOR: "1",
  XDG_CACHE_HOME: hosts.folder,
  GITHUB_ACTOR: "ada",
};
const fleetWith = (more: object, ...args: string[]) => hosts.run(args, { ...env, ...more });
const fleet = (...args: string[]) => fleetWith({}, ...args);
const flat = (output: string) => output.replace(/\s+/g, " ");

async function json(...args: string[]) {
  const { code, stdout } = await fleet(...args, "--yes", "--json");
  const report = JSON.parse(stdout) as OperationReport;
  const outcomes = Object.fromEntries(report.hosts.map(({ host, outcome }) => [host, outcome]));
  return { code, report, outcomes };
}

/** Runs a command until it prints the text or the condition holds, then sends it Ctrl-C. */
async function interrupt(
  at: string | (() => boolean),
  args: string[],
  then = (): void => undefined,
) {
  const child = spawn(process.execPath, [BIN, ...args, "--yes", "--json"], {
    cwd: hosts.folder,
    env,
  });
  let stderr = "";
  child.stderr.on("data", (chunk: Buffer) => (stderr += chunk.toString()));
  const ended = Promise.all([text(child.stdout), once(child, "exit")]);
  await eventually(() => (typeof at === "string" ? stderr.includes(at) : at()) || undefined);
  child.kill("SIGINT");
  await eventually(() => stderr.includes("fleet: ") || undefined);
  then();
  const [stdout, [code]] = (await ended) as [string, [number]];
  return { code, report: JSON.parse(stdout) as OperationReport };
}

const TRAINING: RunningJob = {
  pid: 812,
  kind: "training",
  program: "train.py",
  startedAt: "2026-01-02T00:00:00Z",
  ageSeconds: 7200,
  accounted: true,
  endsWithDaemon: true,
};
const DOWN: Partial<Facts> = { service: null, port: [], health: null, status: null };

const entry = (commit: string, at: string, more: Partial<HistoryEntry> = {}): HistoryEntry => ({
  at,
  run: at,
  digest: `r-${commit[0]}`,
  commit,
  operator: "ada",
  action: "up",
  outcome: "ok",
  error: null,
  ...more,
});

function deploy(host: string, commit: string, before: string, at: string): void {
  const previous = { digest: `r-${before[0]}`, commit: before, at: null, otherPackages: false };
  hosts.change(host, {
    release: { ...healthy(host).release, current: `r-${commit[0]}`, previous },
    source: { commit, dirty: false },
    history: [entry(commit, at)],
  });
}

beforeAll(() => hosts.start());
beforeEach(() => hosts.reset());
afterAll(() => hosts.close());

describe("a host of a newer format", () => {
  const writtenBy = { version: "9.0.0", format: FORMAT + 1 };

  it.each([["restart"], ["rollback"], ["drain"], ["drain", "--end"]])(
    "is left alone by %s, which names the version to install",
    async (...words) => {
      deploy("w1", BAD, OLD, "2026-01-02T00:00:00Z");
      hosts.change("w1", { writtenBy, installedAgent: null });
      const { code, report, outcomes } = await json(...words, "w1");
      expect([code, outcomes, hosts.calls]).toEqual([1, { w1: "held" }, []]);
      expect(report.hosts[0]?.detail).toContain("install p2p-fleet 9.0.0 or newer");
    },
  );

  it("is still shown by status", async () => {
    hosts.change("w1", { writtenBy });
    const status = JSON.parse((await fleet("status", "--json")).stdout) as FleetStatus;
    const shown = status.hosts.find(({ host }) => host === "w1");
    expect(shown).toMatchObject({ state: "HEALTHY", writtenBy });
    expect(shown?.detail).toContain("install p2p-fleet 9.0.0 or newer");
  });
});

it.each(["restart", "rollback"])("%s works on a newer host of this format", async (verb) => {
  deploy("w1", BAD, OLD, "2026-01-02T00:00:00Z");
  hosts.change("w1", { writtenBy: { version: "9.0.0", format: FORMAT } });
  expect((await json(verb, "w1")).code).toBe(0);
  expect(JSON.stringify(hosts.calls)).toContain(verb);
});

describe("fleet restart", () => {
  it("only shows its plan without a terminal and --yes", async () => {
    hosts.change("w1", { runningJobs: [TRAINING] });
    const { code, stdout, stderr } = await fleet("restart", "w1,v1");
    expect(flat(stdout)).toBe(
      "HOST PLAN DETAIL w1 restart worker; will be deferred: training train.py (pid 812, 2 h 0 min) v1 restart leader ",
    );
    expect([code, hosts.calls]).toEqual([1, []]);
    expect(stderr).toContain("nothing was changed; --yes carries out the plan");
  });

  it.each([
    [["restart", "w1", "x*"], '"x*" matches no deployed host'],
    [["restart", "gateway"], '"gateway" matches no deployed host'],
    [["rollback", ""], '"" names no host'],
    [["drain", "w1", "--collect"], "--collect needs transfers: turn on the path forwarders"],
    [["drain", "w1", "--collect", "--end"], "omit --collect"],
    [["drain", "w1", "--timeout", "1h"], "expected a number of seconds"],
  ])("refuses %j", async (args, message) => {
    const { code, stderr } = await fleet(...args, "--yes");
    expect([code, stderr, hosts.calls]).toEqual([2, expect.stringContaining(message), []]);
  });

  it("begins with a worker, ends with the leader, and stages an older agent", async () => {
    hosts.change("w1", { installedAgent: null });
    const { code } = await json("restart", "v*", "w1");
    expect([code, hosts.calls]).toEqual([
      0,
      ["w1 stage", "w1 restart", "v2 restart", "v3 restart", "v1 restart"],
    ]);
  });

  it("passes on the host's port, the operator and --end-jobs", async () => {
    await json("restart", "w2", "--end-jobs");
    expect(hosts.requests).toMatchObject([
      { node: "w2", health: { address: "127.0.0.1", port: 8780 }, operator: "ada", endJobs: true },
    ]);
  });

  it("sees a live voter whose supervisor is not the inventory's", async () => {
    hosts.change("v3", { init: "none" });
    expect((await json("restart", "v2")).outcomes).toEqual({ v2: "done" });
  });

  it("holds the rest after a failure, and names hosts that do not answer", async () => {
    hosts.onPhase = () => ({ ok: false, error: "crash loop" });
    hosts.broken.add("v3");
    const { code, outcomes } = await json("restart", "*");
    expect([code, hosts.calls]).toEqual([1, ["w1 restart"]]);
    expect(outcomes).toEqual({
      w1: "failed",
      w2: "held",
      v1: "held",
      v2: "held",
      v3: "unreachable",
    });
  });

  it("goes on past a host that trains", async () => {
    hosts.onPhase = (host) => (host === "w1" ? { outcome: "deferred", notes: ["it trains"] } : {});
    expect(await json("restart", "w*")).toMatchObject({
      code: 3,
      outcomes: { w1: "deferred", w2: "done" },
    });
  });

  it("shares a row among trainers, and first offers to wait for their jobs", async () => {
    hosts.onPhase = (host) =>
      host === "v2" ? {} : { outcome: "deferred", notes: [`${host} trains`] };
    const { code, stdout } = await fleet("restart", "w*", "v2", "--yes");
    expect([code, stdout.slice(stdout.indexOf("The daemon"))]).toEqual([
      3,
      `The daemon was restarted on 1 of 3 hosts, but not on w1, w2.
HOST    RESULT    DETAIL
v2      done      restarted
w1, w2  deferred  running jobs

Next:
  1. To restart w1, w2 once the running jobs have ended:
       npx fleet restart w1 w2 --wait-for-jobs
     Or to end those jobs, which are then lost:
       npx fleet restart w1 w2 --end-jobs
`,
    ]);
  });

  it("asks for a look at a failure before the hosts that it has held, and for a dead host last", async () => {
    hosts.onPhase = () => ({ ok: false, error: "crash loop" });
    hosts.broken.add("v3");
    const { stdout } = await fleet("restart", "*", "--yes", "--stack", "prod");
    expect(flat(stdout)).toMatch(
      /Next: 1\. [^:]*: npx fleet why --stack prod w1 2\. [^:]*: npx fleet restart --stack prod v1 v2 w2 3\. Log in to v3.* 4\. [^:]*: npx fleet restart --stack prod v3/,
    );
  });

  it("holds a voter that the quorum needs, unless its loss is allowed", async () => {
    hosts.change("v3", DOWN);
    const { code, report } = await json("restart", "v2");
    expect([code, hosts.calls]).toEqual([1, []]);
    expect(report.hosts[0]?.detail).toContain("would leave 1 of 2 votes");
    const allowed = await fleetWith({ P2P_ALLOW_QUORUM_LOSS: "true" }, "restart", "v2", "-y");
    expect([allowed.code, hosts.calls]).toEqual([0, ["v2 restart"]]);
  });

  it("lets the current host finish after Ctrl-C, and begins no other", async () => {
    let finish = (): void => undefined;
    const finished = new Promise<object>((resolve) => (finish = () => resolve({})));
    hosts.onPhase = () => finished;
    const { code, report } = await interrupt("w1: restarting", ["restart", "w*,v2"], finish);
    expect([code, hosts.calls]).toEqual([130, ["w1 restart"]]);
    expect(report.hosts.map(({ outcome }) => outcome)).toEqual(["held", "done", "held"]);
  });
});

describe("fleet rollback", () => {
  /** The voters record the rollback first, in any order. */
  const RECORDS = ["v1 pending", "v2 pending", "v3 pending"];
  const calls = () => [...hosts.calls.slice(0, 3).sort(), ...hosts.calls.slice(3)];

  beforeEach(() => {
    for (const name of NAMES) deploy(name, OLD, OLDER, "2026-01-01T00:00:00Z");
    for (const name of ["w1", "v2"]) deploy(name, BAD, OLD, "2026-01-02T00:00:00Z");
  });

  it("leaves out the hosts that never got the newest release, and says what to set", async () => {
    const { code, stdout } = await fleet("rollback", "--yes", "--stack", "prod");
    expect([code, calls()]).toEqual([0, [...RECORDS, "w1 rollback", "v2 rollback"]]);
    expect(flat(stdout)).toContain("w1 roll back worker; from commit ccccccc to bbbbbbb");
    expect(flat(stdout)).toContain(
      "w2 unchanged it already runs the commit to which the fleet goes back",
    );
    expect(stdout).toContain(
      `\n       pulumi config set --path p2p:source.commit ${OLD} --stack prod\n`,
    );
  });

  it("takes the last deploy back, also if a later attempt has started nowhere", async () => {
    const at = "2026-01-03T00:00:00Z";
    const failed = { ...entry("d".repeat(40), at), outcome: "rolled-back" as const };
    hosts.change("w2", { history: [failed] });
    const { stdout } = await fleet("rollback", "--yes", "--stack", "prod");
    expect(calls()).toEqual([...RECORDS, "w1 rollback", "v2 rollback"]);
    expect(stdout).toContain("the fleet goes from commit ccccccc to commit bbbbbbb.\n");
  });

  it("names the commands that go back if no host knows of a deploy", async () => {
    for (const name of NAMES) hosts.change(name, { history: [] });
    const { code, stdout } = await fleet("rollback", "--yes", "--stack", "prod");
    expect([code, hosts.calls]).toEqual([1, []]);
    expect(stdout).toMatch(
      /from commit ccccccc to bbbbbbb:\n +npx fleet rollback v2 w1 --for \S+Z --stack prod\n/,
    );
  });

  it("points to fleet deploy for a commit, and refuses a --for that is no deploy", async () => {
    const named = await fleet("rollback", "4ea56b1", "--stack", "prod");
    expect([named.code, hosts.calls]).toEqual([2, []]);
    expect(named.stderr).toContain("to go back to a commit: npx fleet deploy 4ea56b1 --stack prod");
    for (const id of ["yesterday", "2099-01-01T00:00:00.000Z"])
      expect((await fleet("rollback", "--yes", "--for", id)).code).toBe(2);
    expect(hosts.calls).toEqual([]);
  });

  it("has its deploys listed by fleet status --history, the newest first", async () => {
    const { code, stdout } = await fleet("status", "--history", "--stack", "prod");
    expect([code, stdout]).toEqual([
      0,
      `TIME                  ACTION  FROM     TO       CHANGES  OPERATOR  STATE
2026-01-02 00:00 UTC  up      bbbbbbb  ccccccc  code     ada       wanted
2026-01-01 00:00 UTC  up      aaaaaaa  bbbbbbb  code     ada       replaced
`,
    ]);
    const listed = await fleet("status", "--history", "--json");
    expect(JSON.parse(listed.stdout)).toMatchObject([{ from: OLD, to: BAD }, { to: OLD }]);
  });

  it("keeps to --limit, which names no empty list and goes without names", async () => {
    for (const wrong of [
      ["--limit", ""],
      ["w1", "--limit", "v2"],
    ])
      expect((await fleet("rollback", "--yes", ...wrong)).code).toBe(2);
    await fleet("rollback", "--yes", "--limit", "w*");
    expect(calls()).toEqual([...RECORDS, "w1 rollback"]);
  });

  describe("and the stack's file", () => {
    const file = join(hosts.folder, "Pulumi.prod.yaml");
    const read = () => readFileSync(file, "utf8");
    let before: string;
    beforeEach(() => void (before = read()));
    afterEach(() => writeFileSync(file, before));

    /** Runs the command on a terminal, and gives each question the next answer. */
    async function answer(answers: string[], flags = ""): Promise<string> {
      const command = `'${process.execPath}' '${BIN}' rollback w1 --stack prod ${flags}`;
      const child = spawn("script", ["-qec", command, "/dev/null"], { cwd: hosts.folder, env });
      let shown = "";
      child.stdout.on("data", (chunk: Buffer) => {
        shown += chunk.toString();
        if (chunk.includes("[y/N]")) child.stdin.write(`${answers.shift() ?? "y"}\n`);
      });
      expect(await once(child, "close")).toEqual([0, null]);
      return shown;
    }

    it("puts the old commit back after a second yes", async () => {
      expect(await answer(["y", "y"])).not.toContain("pulumi config set");
      expect(read()).toBe(before.replace(BAD, OLD));
    });

    it.each([
      ["a no", ["y", "n"], ""],
      ["--yes alone", [], "--yes"],
    ])("edits nothing after %s, and says what to set", async (_, answers, flags) => {
      expect(await answer([...answers], flags)).toContain(`p2p:source.commit ${OLD}`);
      expect(read()).toBe(before);
    });

    it("puts it back with --write, unless the hosts went back to different commits", async () => {
      await json("rollback", "w1", "w2", "--write", "--stack", "prod");
      expect(read()).toBe(before);
      const { code, report } = await json("rollback", "w1", "--write", "--stack", "prod");
      expect([code, report, read()]).toMatchObject([0, { pinned: OLD }, before.replace(BAD, OLD)]);
    });
  });

  it("rolls a named host back regardless, if it has a previous release", async () => {
    hosts.change("w1", { release: healthy("w1").release });
    const { code, report } = await json("rollback", "w*");
    expect([code, hosts.calls]).toEqual([1, ["w2 rollback"]]);
    expect(report.hosts).toMatchObject([
      { outcome: "failed", detail: "it has no previous healthy release", to: null },
      { outcome: "done", from: { commit: OLD }, to: { release: "r-a", commit: OLDER } },
    ]);
  });

  it("gives no advice if the previous release fails too", async () => {
    const rollback = { to: "r-c", commit: BAD, ok: true };
    hosts.onPhase = () => ({ ok: false, outcome: "rolled-back", error: "crash loop", rollback });
    const { code, report } = await json("rollback", "w1");
    expect([code, report.advice, report.hosts[0]?.detail]).toEqual([
      1,
      [],
      "crash loop; it is back on commit ccccccc, which is healthy",
    ]);
  });
});

describe("fleet drain", () => {
  it("lists the files that no other host has, by their content", async () => {
    hosts.write("w1", "models/candidate.pth", "new weights");
    hosts.write("v1", "models/candidate.pth", "old weights");
    hosts.write("w1", "data/selfplay/a/games.jsonl", "on the leader");
    hosts.write("v1", "data/games/from-w1.jsonl", "on the leader");
    hosts.write("w1", "data/selfplay/b/games.jsonl", "on a worker");
    hosts.write("w2", "data/selfplay/b/games.jsonl", "on a worker");
    hosts.write("w1", "data/games/line\nbreak\u001b[2J.db", "only here");
    symlinkSync(".", join(hosts.service("w1"), "ai-service"));
    const { code, stdout } = await fleet("drain", "w1", "--yes", "--timeout", "0");
    expect([code, hosts.calls]).toEqual([0, ["w1 drain"]]);
    expect(flat(stdout)).toContain(
      "drain only waits, and new work can still arrive: it has no path forwarder",
    );
    expect(stdout).toContain(`
w1: 1 model and 1 game file (20 B) exist only there; compared with v1, v2, v3, w2
  models/candidate.pth (11 B)
  data/games/line break.db (9 B)
`);
  });

  it("takes a retired host by its name, because it runs until the next up", async () => {
    const file = join(hosts.folder, "distributed_hosts.yaml");
    const before = readFileSync(file, "utf8");
    const inventory = parseDocument(before);
    inventory.setIn(["hosts", "w1", "status"], "retired");
    writeFileSync(file, inventory.toString());
    try {
      hosts.write("w1", "models/best.pth", "weights");
      expect((await json("drain", "w*", "--timeout", "0")).outcomes).toEqual({ w2: "done" });
      const { report } = await json("drain", "w1", "--timeout", "0");
      expect(report.hosts).toMatchObject([{ host: "w1", outcome: "done", data: { models: 1 } }]);
      expect((await json("drain", "w1", "--end")).outcomes).toEqual({ w1: "done" });
    } finally {
      writeFileSync(file, before);
    }
  });

  it("does not count copies on hosts that are drained with it, and says what it could not search", async () => {
    for (const host of ["w1", "w2"]) hosts.write(host, "models/best.pth", "weights");
    hosts.broken.add("v1");
    const { report } = await json("drain", "w*", "--timeout", "0");
    const data = { models: 1, games: 0, comparedWith: ["v2", "v3"], notAsked: ["v1"] };
    expect(report.hosts).toMatchObject([{ data }, { data }]);
    expect(report.advice[0]).toMatch(/may exist only there.*v1 could not be searched/);
  });

  it("stays after the time limit, shows in status, and ends with --end", async () => {
    hosts.change("w1", { runningJobs: [TRAINING] });
    expect(await json("drain", "w1", "--timeout", "0")).toMatchObject({
      code: 3,
      report: { hosts: [{ outcome: "draining", jobs: [{ pid: 812 }] }] },
    });
    const status = JSON.parse((await fleet("status", "--json")).stdout) as OperationReport;
    expect(status.hosts.find(({ host }) => host === "w1")).toMatchObject({
      drain: { operator: "ada" },
      detail: expect.stringContaining("drained since 2026-01-02 03:04 UTC by ada"),
    });
    expect((await json("drain", "w*", "--end")).outcomes).toEqual({ w1: "done", w2: "unchanged" });
    expect(hosts.facts["w1"]?.drain).toBeNull();
  });

  it("stays after Ctrl-C", async () => {
    hosts.change("w1", { runningJobs: [TRAINING] });
    const { code, report } = await interrupt("waiting for training", ["drain", "w1"]);
    expect([code, report.hosts[0]?.outcome, hosts.calls]).toEqual([130, "draining", ["w1 drain"]]);
  });

  it("names no job of an idle host after Ctrl-C before the first probe", async () => {
    const { promise, resolve } = Promise.withResolvers<object>();
    hosts.onPhase = () => promise;
    const isAsked = () => hosts.calls.length > 0;
    const { report } = await interrupt(isAsked, ["drain", "w1"], () => resolve({}));
    expect(report.hosts[0]?.detail).toMatch(/^no job runs/);
  });
});

describe("fleet status --history without monitors", () => {
  beforeEach(() => {
    const failed = {
      outcome: "rolled-back",
      operator: "eve\u001b[2J\n",
      error: "crash\rloop",
    } as const;
    const history = [
      entry(BAD, "2026-01-02T00:00:00Z", failed),
      entry(OLD, "2026-01-01T00:00:00Z"),
    ];
    hosts.change("w1", { history });
  });

  it("lists the releases, without control characters", async () => {
    const { code, stdout, stderr } = await fleet("status", "--history", "w1");
    expect([code, stderr]).toEqual([0, ""]);
    expect(stdout).toContain(`
TIME                  COMMIT   OPERATOR  OUTCOME
2026-01-02 00:00 UTC  ccccccc  eve       up rolled-back: crashloop
2026-01-01 00:00 UTC  bbbbbbb  ada       up ok
`);
  });

  it("names the releases where they have the same commit", async () => {
    const first = entry(OLD, "2026-01-01T00:00:00Z");
    hosts.change("w1", { history: [{ ...first, digest: "r-env" }, first] });
    const { stdout } = await fleet("status", "--history", "w1");
    expect(stdout).toMatch(/RELEASE +COMMIT.*\n.* r-env +bbbbbbb .*\n.* r-b +bbbbbbb /);
  });

  it("prints them as JSON in a list of periods", async () => {
    const { stdout } = await fleet("status", "--history", "w1", "--json");
    expect(JSON.parse(stdout)).toMatchObject([
      { state: "NOT MONITORED", releases: [{ commit: OLD }, { commit: BAD }] },
    ]);
  });

  it("fails if the host does not answer either", async () => {
    hosts.broken.add("w1");
    const { code, stdout } = await fleet("status", "--history", "w1");
    expect([code, stdout]).toEqual([1, expect.stringContaining("releases: not known")]);
  });
});

it.each(["rollback", "restart", "drain"])(
  "only plans a dry run of %s, also with --yes",
  async (part) => {
    for (const name of NAMES) deploy(name, BAD, OLD, "2026-01-02T00:00:00Z");
    const { code, stdout } = await fleet(part, "--limit", "w1", "-n", "--yes", "--json");
    expect([code, JSON.parse(stdout)]).toMatchObject([
      0,
      { confirmed: false, hosts: [{ host: "w1", outcome: "planned" }] },
    ]);
  },
);

it("shows only the hosts of a limit in status, and still counts all voters", async () => {
  const { stdout } = await fleet("status", "--limit", "w1", "--json");
  expect(JSON.parse(stdout)).toMatchObject({ hosts: [{ host: "w1" }], voters: { alive: 3 } });
  expect((await fleet("status", "--limit", "nobody")).code).toBe(2);
});

it.each(["rollback", "restart", "drain"])("the documented fleet %s runs", async (part) => {
  for (const name of NAMES) deploy(name, BAD, OLD, "2026-01-02T00:00:00Z");
  for (const [, , ...words] of commandsToRun("fleet", part)) {
    // restartService.slow.test.ts and test/e2e/copies.ts run these, on fleets that have services and transfers.
    if (words.includes("--service") || words.includes("--collect")) continue;
    const isHost = (word: string, index: number) =>
      !word.startsWith("-") && !["--stack", "--timeout"].includes(words[index - 1] ?? "");
    const args = words.map((word, index) => (isHost(word, index) ? "w1" : word));
    const { code } = await fleet(part, ...args, "--yes");
    expect({ args, code }).toEqual({ args, code: 0 });
  }
});
