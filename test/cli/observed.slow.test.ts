/** Stalls and memory shortages in `fleet status` and `fleet why`, against SSH servers in this process. */

import { type FleetStatus } from "../../cli/shared/health/fleetStatus";
import { type Facts } from "../../components/host/facts";
import { WORKING } from "../components/fleet/work/cases";
import { MockFleet } from "./mockFleet";

const hosts = new MockFleet();
beforeAll(() => hosts.start());
beforeEach(() => hosts.reset());
afterAll(() => hosts.close());

const NOW = Date.parse("2026-03-02T12:00:00Z") / 1000;
const STALL = {
  program: "daemon",
  cause: "blocked",
  count: 14,
  longestSeconds: 48,
  percent: 90,
  firstAt: NOW - 7200,
  at: NOW - 60,
  seconds: 5,
  thread: "",
  threadStack: [],
  stack: [
    ["subprocess.run", "", 0],
    ["count_jobs", "scripts/p2p/jobs.py", 812],
    ["handle", "scripts/p2p/api.py", 9],
  ],
};
const SHORTAGE = {
  at: NOW - 60,
  percent: 97,
  totalBytes: 2 ** 36,
  outcome: "kill",
  trees: [{ name: "export.py", bytes: 2 ** 35, processes: 3 }],
};
const release = (at: string, commit: string) =>
  ({ at, digest: "d", commit, operator: null, action: "up", outcome: "ok", error: null }) as const;

/** Lets w1 answer as its agent would, before any validation. */
function record(stalls: unknown[], shortages: unknown[] = []): void {
  hosts.change("w1", {
    at: "2026-03-02T12:00:00Z",
    history: [
      release("2026-03-02T11:00:00Z", "c".repeat(40)),
      release("2026-03-02T09:00:00Z", "b023ffc0"),
    ],
    observed: { isActive: true, stalls, shortages } as unknown as Facts["observed"],
  });
}
const flat = async (...args: string[]) => (await hosts.run(args)).stdout.replace(/\s+/g, " ");

it("has the worst place in status, and the others and the stack in why", async () => {
  const starved = { cause: "starved", thread: "sync", threadStack: [["pack", "a.py", 1]] };
  record(
    [{ ...STALL, ...starved, program: "loop", count: 1, longestSeconds: 4 }, STALL],
    [SHORTAGE],
  );
  const [status, why] = [await flat("status"), await flat("why", "w1")];
  for (const screen of [status, why]) {
    expect(screen).toContain(
      "stalled 14 times in 24 h, at most 48 s, since commit b023ffc: count_jobs (scripts/p2p/jobs.py:812) in subprocess.run",
    );
    expect(screen).toContain(
      "before a kill for lack of memory; the suspects: export.py 32.0 GiB in 3 processes",
    );
  }
  expect(status).not.toContain("pack");
  expect(why).toContain("handle (scripts/p2p/api.py:9)");
  expect(why).toMatch(
    /training loop stalled once .* starved by the thread sync in pack \(a.py:1\)/,
  );
  const { code, stdout } = await hosts.run(["status", "--json"]);
  const { observed } =
    (JSON.parse(stdout) as FleetStatus).hosts.find(({ host }) => host === "w1") ?? {};
  expect([code, observed?.stalls.length, observed?.shortages.length]).toEqual([0, 2, 1]);
});

it("lets no part of a stall without a place hide the part that has one", async () => {
  const unplaced = { ...STALL, cause: "unseen", stack: [], count: 1, longestSeconds: 300 };
  record([{ ...unplaced, seconds: 300, at: STALL.at - STALL.seconds }, STALL]);
  expect(await flat("status")).toContain("count_jobs");
  record([{ ...unplaced, seconds: 300, at: STALL.at - 1800 }, STALL]);
  expect(await flat("status")).toContain("for 300 s, since commit b023ffc: no place was seen");
});

it("leads with the running release's stall, named by its coroutine and with its last time", async () => {
  const frames = ["time.sleep", "read", "load", "count", "initialize", "run_once", "forever"];
  const stack = frames.map((name, line) => [name, line === 0 ? "" : "a.py", line]);
  const fixed = { ...STALL, longestSeconds: 138, at: NOW - 7000 };
  record([fixed, { ...STALL, program: "loop", stack, named: 5 }]);
  const [status, why] = [await flat("status"), await flat("why", "w1")];
  for (const screen of [status, why])
    expect(screen).toContain(
      "run_once (a.py:5) in initialize (a.py:4), down to read (a.py:1) in time.sleep; last at 2026-03-02 11:59 UTC, for 5 s",
    );
  expect(status).not.toContain("138 s");
  expect(why).toMatch(/before the running release, the daemon stalled .* 138 s.* 10:03 UTC/);
  expect(why).toMatch(/npx fleet logs .*w1 --service training-loop/);
});

it("cuts no stall short in why, however long the names are", async () => {
  const stack = ["a", "b", "c"].map((name) => [name.repeat(40), "p".repeat(60), 1]);
  record([
    { ...STALL, stack, named: 2 },
    { ...STALL, stack, named: 1 },
  ]);
  expect((await flat("why", "w1")).match(/last at 2026-03-02 11:59 UTC/g)).toHaveLength(2);
});

it("says what has filled the thread pool, if any function has", async () => {
  const pool = { ...STALL, cause: "pool", stack: [], named: 0 };
  record([{ ...pool, threadStack: [["scan", "a.py", 1]] }, pool]);
  expect(await flat("why", "w1")).toMatch(
    /pool was full, 90 % of it with scan \(a.py:1\).*pool was full, and no function stood out/,
  );
});

it("takes a host's records for text, and ignores damaged ones", async () => {
  record([{ ...STALL, stack: [["a\u001b[2J\nb", "c.py", 1]] }], [{ ...SHORTAGE, at: 1e18 }]);
  const { stdout } = await hosts.run(["why", "w1"]);
  expect(stdout).toContain("a b (c.py:1)");
  expect(stdout).not.toMatch(/\[2J|suspects/);
});

it("lets no earlier stall hide the advice for an idle host", async () => {
  record([STALL]);
  hosts.change("w1", {
    work: { ...WORKING, selfplayJobs: 0, trainingJobs: 0, gpuPercent: 0 },
    leftClaims: [{ workId: "a1", kind: "training" }],
  });
  expect(await flat("why", "w1")).toMatch(/count_jobs.* claims the leader still counts the job a1/);
});

it("offers to end a training whose GPU is idle, also on a drained host", async () => {
  const job = { pid: 812, kind: "training", program: "app.training.train", startedAt: "" } as const;
  hosts.change("w1", {
    work: { ...WORKING, trainingJobs: 1, gpuPercent: 0 },
    drain: { since: "2026-03-02T09:00:00Z", operator: "ops", forwarder: "enforcing" },
    runningJobs: [
      { ...job, ageSeconds: 90_000, accounted: true, endsWithDaemon: true, workers: [813, 820] },
      { ...job, pid: 77, ageSeconds: 900, accounted: false, endsWithDaemon: false },
    ],
  });
  expect(await flat("why", "w1")).toMatch(
    /GPU unused.* npx fleet exec .*w1 -- kill -9 812 813 820 $/,
  );
});
