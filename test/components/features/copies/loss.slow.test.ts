/** What runs and `fleet leader` say about the leader's data, on simulated hosts. */

import { spawnSync } from "node:child_process";
import { acceptLoss } from "../../../../cli/leader/acceptLoss";
import { newsOf, reportOf } from "../../../../cli/repair/report";
import { lagOf } from "../../../../components/features/copies/lag";
import { COPIER } from "../../../../components/features/copies/part";
import { type FinishedPass } from "../../../../components/features/repair/state";
import { type Connector } from "../../../../components/host/connector";
import { type StandbyCopy } from "../../../../components/host/facts/transfers";
import { VENV_PYTHON } from "../../../../components/host/names";
import { type FleetPlan } from "../../../../hosts/plan/types";
import { SimulatedStack, sourceAt, withoutWaiting } from "../../../simulation/stack";

const GONE = "the marker file data/.p2p-marker is gone";
const LEAVE = { P2P_LEAVE_DATA: "true" };
const FRESH: StandbyCopy = {
  source: "h1",
  term: 1,
  ageSeconds: 40,
  maxAgeSeconds: 600,
  error: null,
  generations: 1,
};

describe("a run", () => {
  let stack: SimulatedStack;
  withoutWaiting();

  beforeEach(async () => {
    stack = new SimulatedStack(["h1", "h2", "h3"]);
    stack.edit("h2", { training_enabled: false });
    const paths = { paths: { enabled: true } };
    stack.settings = { source: sourceAt(1), ...paths, standby: "h2" };
    expect((await stack.up()).recap.light).toBe("green");
  });

  function report(loss: string | undefined, copy: Partial<StandbyCopy>): void {
    const copies = { running: true, rules: [], standby: { ...FRESH, ...copy } };
    stack.hosts.moreFacts = (name, { transfers }) => ({
      transfers: { ...transfers, ...(name === "h1" && { loss }), ...(name === "h2" && { copies }) },
    });
  }

  it.each([
    ["the leader", GONE, {}],
    ["only the standby", undefined, { loss: GONE }],
  ])("is red at once if %s knows of a loss, unless it moves the leader", async (_, loss, copy) => {
    report(loss, copy);
    for (const { recap, said } of [await stack.preview(), await stack.up()]) {
      expect(recap.light).toBe("red");
      expect(said).toContain(`the leader h1 has lost data, and gives out no copies: ${GONE})`);
      expect(said).toMatch(/Next: 1\. Bring the leader's data back.* --accept-loss/);
    }
    stack.leader = "h2";
    expect((await stack.up()).recap.light).toBe("green");
  });

  it("is yellow for a stale copy, which repair reports too, but not for a first one under way", async () => {
    report(undefined, { source: null, term: null, ageSeconds: null });
    expect((await stack.preview()).recap.light).toBe("green");
    report(undefined, { ageSeconds: 1200, error: "no space" });
    const { recap } = await stack.up();
    const reason =
      "the standby h2 is not ready for a failover or a restore: its copy of h1's data is 20 min old: no space";
    expect([recap.light, recap.reasons]).toEqual(["yellow", [reason]]);
    const pass = { kept: [], movedLeader: null } as unknown as FinishedPass;
    expect(reportOf(recap, pass).reasons).toEqual([reason]);
  });

  it("is yellow for a large deletion and a file that stays behind, and tells the chat once", async () => {
    const pass = { kept: [], movedLeader: null } as unknown as FinishedPass;
    const after = async (seconds: number) => {
      const deletion = { files: 2, bytes: 2 ** 31, paths: ["games.db"], seconds };
      report(undefined, { deletion, behind: { files: 1, seconds, error: "elo.db: too large" } });
      const { recap } = await stack.preview();
      expect(recap.light).toBe("yellow");
      return reportOf(recap, pass);
    };
    const { lines, told } = newsOf(await after(1200), []);
    expect(lines.map((line) => line.split(";")[0]).sort()).toEqual([
      "the standby h2 has been behind for 20 min with 1 file: elo.db: too large",
      "the standby h2 keeps 2 files (2.0 GiB) that vanished from the leader, most recently 20 min ago: games.db and 1 more",
    ]);
    expect(newsOf(await after(20_000), told).lines).toEqual([]);
  });

  it("moves the leader to a voter whose daemon is down, but not while another one is", async () => {
    stack.hosts.faults.set("h3", "stopped");
    stack.leader = "h3";
    expect((await stack.up()).said).toContain("restarted to hand over to a voter that is down");
    expect(stack.hosts.started.slice(0, 2)).toEqual(["h1", "h3"]);
    stack.hosts.faults.set("h2", "off");
    stack.leader = "h1";
    expect((await stack.up()).said).toContain("restarting voter h3 would leave 1 of 2 votes");
  });

  describe("names in the plan of a move, under what cannot be undone,", () => {
    const missing = { files: 1, paths: ["data/games/a.db"], error: "no room" };
    const parts = [{ kind: "games" as const, ageSeconds: 7200, bytes: 4096, missing }];
    const planOf = async (leader: string, variables = {}) => {
      stack.leader = leader;
      return (
        /Cannot be undone: (.*?) Restarts:/.exec((await stack.preview(variables)).said)?.[1] ?? ""
      );
    };

    it("nothing if the copy is whole", async () => {
      report(undefined, {});
      expect(await planOf("h2")).not.toContain("h2");
    });

    it("what the standby lacks, but only with --leave-data, since it holds the move otherwise", async () => {
      report(undefined, { parts });
      const lacks = "the standby lacks games: data/games/a.db (no room)";
      expect(await planOf("h2")).not.toContain(lacks);
      expect((await stack.preview()).said).toContain(`held if the data does not arrive: ${lacks}`);
      expect(await planOf("h2", LEAVE)).toContain(`may stay behind on h1: ${lacks}`);
    });

    it("the age of each part, or that all stays, after a loss", async () => {
      report(GONE, { parts });
      expect(await planOf("h2")).toMatch(/h2 gets only what it has: .*games 2 h old, without/);
      expect(await planOf("h3")).toMatch(/h1 has lost data, so ratings.* stay behind/);
    });

    it.each([
      [1400, "h3 is over 85 % disk"],
      [2000, "take 4.0 KiB, and h3 has 500 B left"],
    ])("what does not fit on a new leader with %i bytes free", async (freeBytes, text) => {
      report(undefined, { parts });
      const reported = stack.hosts.moreFacts;
      const disk = [{ path: "/", freeBytes, totalBytes: 10_000, hasStore: true }];
      stack.hosts.moreFacts = (name, facts) => (name === "h3" ? { disk } : reported(name, facts));
      expect(await planOf("h3", LEAVE)).toContain(text);
    });
  });

  it("stays green while it says what the copy's room has cost", async () => {
    report(undefined, { passedLimit: 70, purged: { files: 1, paths: ["data/training/a.npz"] } });
    const { recap, said } = await stack.up();
    expect(recap.light).toBe("green");
    expect(said).toMatch(/early.*: data\/training\/a.npz .* 70 % .* gives it no jobs/);
  });

  it("finds a self-managed standby stale by what it last told a voter", async () => {
    stack.edit("h2", { p2p_managed: false });
    const standby = { copy: JSON.stringify(FRESH), seconds: 1160 };
    const h2 = { active: "direct", up: ["direct"], down: {}, daemon: "up", standby };
    stack.hosts.moreFacts = (_, { paths }) => ({
      paths: paths && { ...paths, watched: { ...paths.watched, h2 } },
    });
    expect((await stack.preview()).recap.reasons.join()).toMatch(/h2 is not ready .* 20 min old/);
  });

  it("says that games stay behind only if the standby keeps none and the leader gives none", async () => {
    stack.settings["standby"] = { host: "h2", games: false };
    stack.leader = "h2";
    expect((await stack.preview()).said).not.toContain("games stay behind");
    report(GONE, {});
    expect((await stack.preview()).said).toContain("games stay behind");
  });
});

it("counts a damaged file as a failing copy at once", () => {
  const problem = { source: "h1", kind: "damaged", error: "a.pth", seconds: 1, persists: false };
  const counts = { behindFiles: 1, behindBytes: 1, behindSeconds: 1, checkedSeconds: 1 };
  const rule = { name: "models", ...counts, copiedFiles: 0, copiedBytes: 0, failingSources: 0 };
  const { failing } = lagOf({ running: true, rules: [{ ...rule, problems: [problem] }] });
  expect(failing).toEqual(["copy models from h1, for 1 s: a.pth"]);
});

describe("fleet leader --accept-loss", () => {
  const REFUSES = 'echo "error: no loss" >&2; exit 1';

  /** @param copiers what each host's copier does, as a shell script; null for a self-managed host */
  function accept(copiers: Record<string, string | null>) {
    const hosts = Object.entries(copiers).map(([name, script]) => [
      name,
      { action: script === null ? "member" : "deploy", connection: script },
    ]);
    const run: Connector["run"] = (script, { command }) => {
      const local = command.replace(`${VENV_PYTHON} -IB ${COPIER} accept`, script as never);
      const { stdout, stderr } = spawnSync("sh", ["-c", local], { encoding: "utf8" });
      return Promise.resolve({ ok: true, code: 0, stdout, stderr, milliseconds: 1 });
    };
    const plan = { hosts: new Map(hosts as never) } as Pick<FleetPlan, "hosts">;
    return acceptLoss(Object.keys(copiers), plan, { run });
  }

  it.each([
    ["the leader", { l: "echo by l", s: "echo by s" }, "accepted: by l"],
    ["the standby, if only that knows", { l: REFUSES, s: "echo by s" }, "accepted: by s"],
    ["the standby of a self-managed leader", { l: null, s: "echo by s" }, "accepted: by s"],
  ])("tells %s", async (_, copiers, line) => {
    expect(await accept(copiers)).toEqual({ isAccepted: true, lines: [line] });
  });

  it("fails where there is no loss", async () => {
    const lines = ["l: no loss", "s: no loss"];
    expect(await accept({ l: REFUSES, s: REFUSES })).toEqual({ isAccepted: false, lines });
  });
});
