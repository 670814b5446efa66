/** A hold on a release holds only the release: hosts still take a new leader, new voters and new secrets. */

import { leads } from "../../lab/simulation/host";
import { NO_FORWARDERS, withoutWaiting } from "./stack";
import { ReleasingFleet } from "./walk/releases/fleet";
import { simulateDate } from "./walk/search";

withoutWaiting();

let fleet: ReleasingFleet;

const hostsOf = () => fleet.hosts.all();
const commits = () => fleet.names.map((name) => parseInt(fleet.commitOn(name) ?? "")).join("");
const leaders = () => hostsOf().flatMap((one) => (one.answers && leads(one) ? one.name : []));
const train = () => fleet.workers.forEach((name) => fleet.hosts.faults.set(name, "training"));
const up = (limit?: string) => fleet.deploy({ isUnnamed: true, limit });

/** Returns the contents of the secret files that a host's daemon uses. */
function secretsOn(name: string): string {
  const host = fleet.hosts.host(name);
  return Object.keys(host.active!.release.secrets)
    .map((path) => host.text(path))
    .join(" ");
}

const records = (name: string) => {
  const { releases, active } = fleet.hosts.host(name);
  const { previous, deploys, deploy, verdicts, rolledBackFrom } = releases.facts(active!);
  return { previous: previous?.commit, deploys, deploy, verdicts, rolledBackFrom };
};

function leak(): void {
  Object.assign(fleet.settings, { clusterToken: "new-token", secretEnv: { KEY: "new-key" } });
}

// The hosts run commit 2, and have commit 1 as their previous release.
beforeEach(async () => {
  simulateDate();
  fleet = new ReleasingFleet(["w1", "w2"]);
  fleet.voters = ["h1", "h2", "h3"];
  for (const name of ["h4", "h5"]) delete fleet.entries[name];
  fleet.settings = { clusterToken: "old-token", requireAuth: true, secretEnv: { KEY: "old-key" } };
  await up();
  fleet.commit("good");
  await up();
});
afterEach(() => void jest.useRealTimers());

const HOLDS: [string, string, () => unknown][] = [
  ["the pin is withdrawn", "11111", () => fleet.rollBack()],
  ["the pin is rejected", "22222", () => (fleet.commit("crashing"), up())],
  ["the canary fails in this run", "22222", () => fleet.commit("crashing")],
  ["every worker trains", "22222", () => (fleet.commit("good"), train())],
  ["new settings fail on a worker", "22222", () => (fleet.variables = { BAD: "1" })],
  [
    "no host can fetch the commit",
    "22222",
    () => (fleet.commit("good"), fleet.names.map((one) => fleet.hosts.faults.set(one, "no fetch"))),
  ],
];

describe.each(HOLDS)("while %s", (_, code, begin) => {
  it("the voters take a new leader and new secrets, and record no deploy", async () => {
    await begin();
    const before = fleet.voters.map(records);
    fleet.leader = "h2";
    leak();
    await up();
    expect([commits(), leaders()]).toEqual([code, ["h2"]]);
    for (const name of fleet.voters) {
      expect(secretsOn(name)).toMatch(/new-token.*new-key/);
      expect(fleet.variableOn(name, "BAD")).toBeUndefined();
    }
    expect(fleet.voters.map(records)).toEqual(before);
  });

  it("the voters change", async () => {
    await begin();
    fleet.voters = ["h1", "h2"];
    await up();
    expect(commits()).toBe(code);
    expect(fleet.variableOn("h1", "RINGRIFT_P2P_VOTERS")).toBe("h1,h2");
  });
});

it("ends no training, and lets the worker take the secrets after its job", async () => {
  fleet.commit("good");
  train();
  leak();
  await up();
  expect([fleet.hasJob("w1"), secretsOn("w1")]).toEqual([true, expect.stringContaining("old-key")]);
  fleet.hosts.faults.delete("w1");
  fleet.wait(5);
  expect([commits(), secretsOn("w1")]).toEqual(["22222", expect.stringContaining("new-key")]);
  expect(fleet.drained).toEqual(["w2"]);
});

it("keeps a worker on withdrawn code from work after its restart", async () => {
  fleet.hosts.host("w1").releases.previous = undefined;
  await fleet.rollBack();
  leak();
  const { lines } = await up();
  expect([commits(), secretsOn("w1")]).toEqual(["11121", expect.stringContaining("new-key")]);
  expect(fleet.drained).toEqual(["w1"]);
  expect(lines.join()).not.toContain("switch-unsettled");
});

it("switches all daemons to a new token together without forwarders, although the canary fails", async () => {
  Object.assign(fleet.settings, NO_FORWARDERS);
  await up();
  fleet.commit("crashing");
  fleet.settings["clusterToken"] = "new-token";
  await up();
  expect(commits()).toBe("22222");
  expect(fleet.names.filter((name) => !secretsOn(name).includes("new-token"))).toEqual([]);
});

it("restarts no voter that the quorum needs", async () => {
  await fleet.rollBack();
  fleet.hosts.faults.set("h3", "off");
  fleet.settings["secretEnv"] = { KEY: "new-key" };
  const { lines } = await up();
  expect(fleet.hosts.started).toEqual(["w1", "w2"]);
  expect(lines.join()).toContain("vote-needed");
});

it("shows the restart in the plan, and not the held commit", async () => {
  await fleet.rollBack();
  fleet.leader = "h2";
  const { said } = await fleet.preview();
  expect(said).toContain("Restarts: h1, h2: restart the daemon");
  expect(said).not.toMatch(/new commit|→ 2aaaaaa/);
});

describe("while nobody leads", () => {
  beforeEach(() => {
    fleet.commit("good");
    fleet.leader = "h2";
  });

  it("the leader starts on its code, no trial begins, and the next run ships", async () => {
    fleet.hosts.faults.set("h1", "off");
    const { activations } = await up();
    expect([commits(), leaders()]).toEqual(["22222", ["h2"]]);
    expect(activations.filter(({ isSoaked }) => isSoaked)).toEqual([]);
    fleet.hosts.faults.delete("h1");
    await up();
    expect(commits()).toBe("33333");
  });

  it("a leader that is only stopped starts on its code too", async () => {
    fleet.leader = "h1";
    fleet.hosts.faults.set("h1", "stopped");
    await up();
    expect([commits(), leaders()]).toEqual(["22222", ["h1"]]);
  });

  it("a successor that lags behind does not take the proven code", async () => {
    fleet.leader = "h1";
    await up("w*,h1,h3");
    fleet.leader = "h2";
    fleet.hosts.faults.set("h1", "off");
    await up();
    expect([commits(), leaders()]).toEqual(["32333", ["h2"]]);
  });
});

describe("new secrets", () => {
  it("are no deploy, and a rollback keeps them", async () => {
    const before = fleet.names.map(records);
    leak();
    await up();
    expect(fleet.names.map(records)).toEqual(before);
    await fleet.rollBack();
    expect([commits(), secretsOn("w1")]).toEqual([
      "11111",
      expect.stringMatching(/new-token.*new-key/),
    ]);
  });

  it("do not bring withdrawn settings back", async () => {
    fleet.variables = { STEP: "bad" };
    await up();
    await fleet.rollBack();
    leak();
    await up();
    await up();
    expect(fleet.names.flatMap((name) => fleet.variableOn(name, "STEP") ?? [])).toEqual([]);
    expect(secretsOn("h1")).toContain("new-key");
  });
});

describe("a host that was rolled back by name", () => {
  it.each<[string, string, () => unknown]>([
    ["an up", "22212", up],
    ["a pattern in the limit", "22212", () => up("w*")],
    [
      "new secrets and a new leader",
      "22212",
      () => (leak(), (fleet.leader = "h2"), up().then(() => up())),
    ],
    ["its name in the limit", "22222", () => up("w1")],
    ["fleet deploy COMMIT", "22222", () => fleet.deploy()],
    ["a new commit", "33333", () => (fleet.commit("good"), up())],
    ["a new setting", "22222", () => ((fleet.variables = { STEP: "1" }), up())],
  ])("after %s, has the commits %s", async (_, expected, act) => {
    await fleet.rollBack(["w1"]);
    await act();
    expect(commits()).toBe(expected);
  });

  it("makes a run yellow, which says how to undo the rollback", async () => {
    await fleet.rollBack(["w1"]);
    const { recap, lines } = await up();
    expect(recap?.light).toBe("yellow");
    expect(lines.join()).toMatch(
      /host-rolled-back[^]* {2}pulumi up[^]*undo that rollback:\s+P2P_LIMIT=w1 /,
    );
  });

  it("still goes back after its job if an up comes between", async () => {
    train();
    await fleet.rollBack(["w1"]);
    await up();
    fleet.hosts.faults.delete("w1");
    fleet.wait(5);
    expect(commits()).toBe("22212");
  });
});
