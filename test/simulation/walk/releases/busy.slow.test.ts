/** What a run leaves to busy workers, and what takes it back. */

import { withoutWaiting } from "../../stack";
import { simulateDate } from "../search";
import { ReleasingFleet } from "./fleet";
import { expectSoundSequence } from "./walk";

withoutWaiting();

it.each([
  "w1 trains; w2 evaluates; good commit and up; w1 reboots; idle commit and up; w2 returns",
  "w1 trains; edit a setting; up; w1 loses SSH; roll back; w1 returns",
  "w1 trains; good commit and up; w1 dies; half a day passes; w1 returns",
  "w1 trains; good commit and up; pin 1; up killed after 1; w1 returns",
  "w1 trains; good commit and up killed after 2; up; toggle busyWorkers; up; w1 returns",
  "w1 trains; good commit and up; w1 loses SSH; lose the leader; up; w1 returns",
  "w3 evaluates; good commit and up; good commit and up on w1; roll back",
])("finds no fault in: %s", expectSoundSequence);

describe("a fleet with a training on w1 and an evaluation on w2", () => {
  let fleet: ReleasingFleet;
  const lacking = () => fleet.names.filter((name) => fleet.commitOn(name) !== fleet.pinned);

  function afterJobs(): string[] {
    fleet.hosts.faults.clear();
    fleet.wait(2);
    expect(fleet.drained).toEqual([]);
    return lacking();
  }

  afterEach(() => void jest.useRealTimers());
  beforeEach(async () => {
    simulateDate();
    fleet = new ReleasingFleet();
    await fleet.deploy();
    fleet.hosts.faults.set("w1", "training").set("w2", "evaluation");
    fleet.commit("good");
  });

  it("shows the switches in the plan, drains before the canary, and switches after the jobs", async () => {
    const plan = (await fleet.preview()).said;
    expect(plan).toMatch(/w1, w2: new commit 2aaaaaa; restart, once its job has ended/);
    expect(plan).toMatch(/an evaluation runs here[^]*w1, w2: .*switches by itself/);
    expect([fleet.hosts.calls, plan.includes("these jobs end")]).toEqual([[], false]);
    await fleet.deploy();
    // A voter reads the commit first, because one that changes no daemon drains nobody.
    expect(fleet.hosts.calls.slice(0, 3)).toEqual(["h1 fetch", "w1 pending", "w2 pending"]);
    fleet.wait(300);
    expect({ drained: fleet.drained, lacking: lacking() }).toEqual({
      drained: ["w1", "w2"],
      lacking: ["w1", "w2"],
    });
    expect(afterJobs()).toEqual([]);
  });

  it("replaces a pending switch with that of a later run", async () => {
    await fleet.deploy();
    fleet.commit("good");
    await fleet.deploy();
    expect(afterJobs()).toEqual([]);
  });

  it("installs no setting that a later run has reverted without reaching the host", async () => {
    fleet.variables = { STEP: "1" };
    await fleet.deploy();
    fleet.wait(10);
    fleet.hosts.withoutSsh.add("w1");
    fleet.variables = {};
    await fleet.deploy();
    expect([afterJobs(), fleet.variableOn("w2", "STEP")]).toEqual([["w1"], undefined]);
  });

  it("arms nothing if the release fails on any host", async () => {
    fleet.hosts.faults.set("h5", "bad release");
    const { said } = await fleet.up();
    expect(said).toContain("will not switch by itself, because the release has failed on h5");
    expect(fleet.drained).toEqual([]);
  });

  it("arms despite another host's own trouble", async () => {
    fleet.hosts.faults.set("h5", "local work");
    await fleet.deploy();
    expect(afterJobs()).toEqual(["h5"]);
  });

  it("drains no voter, lets no evaluation hold one, and prints the command that waits", async () => {
    fleet.hosts.faults.set("h4", "evaluation").set("h5", "training");
    const { said } = await fleet.up();
    expect(said).toContain("P2P_WAIT_FOR_JOBS=true P2P_LIMIT=h5 pulumi up");
    expect([fleet.drained, afterJobs()]).toEqual([["w1", "w2"], ["h5"]]);
  });

  it("ends one evaluation if there is no other canary, and says so in the plan", async () => {
    fleet.hosts.faults.set("w3", "evaluation");
    expect((await fleet.preview()).said).toMatch(/ w2: these jobs end: evaluation/);
    await fleet.deploy();
    expect([lacking(), afterJobs()]).toEqual([["w1", "w3"], []]);
  });

  it("arms no untried code while every worker trains", async () => {
    for (const name of fleet.workers) fleet.hosts.faults.set(name, "training");
    expect((await fleet.up()).said).toContain("P2P_WAIT_FOR_JOBS=true pulumi up --stack");
    expect([fleet.drained, afterJobs()]).toEqual([[], fleet.names]);
  });

  it("lets workers switch although the leader lacks the code", async () => {
    await fleet.deploy({ limit: "w*" });
    expect(afterJobs()).toEqual(fleet.voters);
  });

  it("keeps their switches when a later run brings the same deploy to the voters", async () => {
    await fleet.deploy({ limit: "w*" });
    await fleet.deploy({ limit: "h*" });
    expect(afterJobs()).toEqual([]);
  });

  it("switches after ten minutes without an answer from the leader", async () => {
    await fleet.deploy();
    fleet.hosts.faults.clear();
    fleet.hosts.faults.set("h1", "off");
    fleet.wait(1);
    fleet.wait(9);
    expect([fleet.drained, lacking()]).toEqual([
      ["w1", "w2"],
      ["w1", "w2"],
    ]);
    fleet.wait(2);
    expect([fleet.drained, lacking()]).toEqual([[], []]);
  });

  it("works on after ten minutes if the leader refused claims when it answered last", async () => {
    await fleet.deploy();
    fleet.hosts.host("h1").refusesClaims = true;
    fleet.wait(1);
    fleet.hosts.faults.clear();
    fleet.hosts.faults.set("h1", "off");
    fleet.wait(11);
    expect([fleet.drained, lacking()]).toEqual([[], ["w1", "w2"]]);
  });

  it("can arm a change of settings after a rollback has cancelled a switch", async () => {
    const first = fleet.commitOn("w1") ?? "";
    await fleet.deploy();
    await fleet.rollBack();
    [fleet.pinned, fleet.variables] = [first, { STEP: "7" }];
    await fleet.deploy();
    expect([afterJobs(), fleet.variableOn("w1", "STEP")]).toEqual([[], "7"]);
  });

  it("does not call a worker pending since a deploy with which it has caught up", async () => {
    await fleet.deploy();
    const first = fleet.outputs.debt?.["w1"]?.since ?? "";
    fleet.wait(5);
    await fleet.deploy();
    expect(fleet.outputs.debt?.["w1"]?.since).toBe(first);
    afterJobs();
    fleet.hosts.faults.set("w1", "training");
    fleet.commit("good");
    await fleet.deploy();
    expect(fleet.outputs.debt?.["w1"]?.since.localeCompare(first, "en")).toBe(1);
  });

  it.each(["the canary", "the last restart"])(
    "stops if a colleague rolls back after %s",
    async (when) => {
      const { hosts, pinned } = fleet;
      const runPhase = hosts.runPhase.bind(hosts);
      let hasRolledBack = false;
      hosts.runPhase = async (connection, phase, stdin) => {
        const result = await runPhase(connection, phase, stdin);
        const isDue = fleet.commitOn(when === "the canary" ? "w3" : "h1") === pinned;
        if (isDue && !hasRolledBack && (hasRolledBack = true)) await fleet.rollBack();
        return result;
      };
      const { recap, said } = await fleet.up();
      expect([recap.light, afterJobs()]).toEqual(["red", fleet.names]);
      expect(said).toContain("has recorded a rollback during this run");
      expect(said).not.toContain("switches by itself");
    },
  );

  it("goes on if its look at the voters fails", async () => {
    const probe = fleet.hosts.probe.bind(fleet.hosts);
    fleet.hosts.probe = (targets) => {
      // The last probe of a run asks the daemons too, but all of them run the new commit then.
      const isLook =
        fleet.commitOn("h1") !== fleet.pinned &&
        targets.some(({ name, request }) => name === "w3" && request.daemonOnly);
      return isLook ? Promise.reject(new Error("no sockets are left")) : probe(targets);
    };
    fleet.hosts.faults.set("h1", "busy");
    fleet.hosts.moreFacts = (_, { paths }) =>
      paths?.activity
        ? { paths: { ...paths, activity: { ...paths.activity, claimsSent: [] } } }
        : {};
    await fleet.deploy();
    expect(afterJobs()).toEqual([]);
  });

  it("cancels with a rollback, which ends evaluations and names the hosts that it cannot reach", async () => {
    await fleet.deploy();
    fleet.hosts.faults.set("w2", "no SSH").set("w3", "evaluation");
    const { hosts, advice } = await fleet.rollBack();
    expect(hosts.find(({ host }) => host === "w1")?.detail).toContain("2aaaaaa is cancelled");
    expect(advice.join()).toContain("may still be pending on w2,");
    expect(afterJobs()).toEqual(fleet.names);
  });

  it("only cancels on a named host, which must not go back a second release", async () => {
    await fleet.up({ P2P_END_JOBS: "true" });
    const running = fleet.pinned;
    fleet.hosts.faults.set("w2", "evaluation");
    fleet.commit("good");
    await fleet.deploy();
    await fleet.rollBack(["w2"]);
    expect([afterJobs(), fleet.commitOn("w2")]).toEqual([["w2"], running]);
  });

  it("says so if a host takes a reverted commit between the probe and the cancellation", async () => {
    await fleet.deploy();
    fleet.pinned = fleet.commitOn("w1") ?? "";
    const runPhase = fleet.hosts.runPhase.bind(fleet.hosts);
    jest.spyOn(fleet.hosts, "runPhase").mockImplementationOnce((...request) => {
      fleet.hosts.faults.delete("w1");
      fleet.wait(1);
      return runPhase(...request);
    });
    const { said } = await fleet.up();
    expect(lacking()).toEqual(["w1"]);
    expect(said).toContain("w1: its switch could not be cancelled: it has switched");
    await fleet.up();
    expect(lacking()).toEqual([]);
  });

  it.each([
    ["cancels", () => (fleet.pinned = fleet.commitOn("w1") ?? ""), "the pending switch is"],
    ["replaces", () => fleet.commit("good"), "claims nothing new"],
  ])("%s a switch at the end if the run's first request was lost", async (_, change, text) => {
    await fleet.deploy();
    change();
    jest.spyOn(fleet.hosts, "runPhase").mockResolvedValueOnce({ kind: "lost", why: "no answer" });
    const { said } = await fleet.up();
    expect(said).toContain(`w1, w2: ${text}`);
    expect(said).not.toContain("could not be cancelled");
    expect(afterJobs()).toEqual([]);
  });

  it("takes no host back a second release whose own switch fails during the rollback", async () => {
    await fleet.up({ P2P_END_JOBS: "true" });
    const good = fleet.pinned;
    fleet.hosts.faults.set("w1", "training");
    const commit = fleet.commit("good");
    await fleet.deploy();
    // The probe finds w1 waiting for its new daemon. It has undone the switch when the next command gets its lock.
    fleet.hosts.faults.clear();
    fleet.hosts.moreFacts = (_, { pendingSwitch, release, source }) =>
      pendingSwitch && source
        ? {
            pendingSwitch: { ...pendingSwitch, state: "switching" },
            release: { ...release, current: pendingSwitch.digest, unfinished: true },
            source: { ...source, commit },
          }
        : {};
    await fleet.rollBack();
    expect(fleet.hostsOn(good)).toEqual(fleet.names);
  });

  it("asks for the old pin although jobs defer the whole rollback", async () => {
    await fleet.deploy({ limit: "w*" });
    fleet.hosts.faults.set("w3", "training");
    const { advice } = await fleet.rollBack();
    expect(fleet.hostsOn(fleet.pinned)).toEqual(["w3"]);
    expect(advice.join()).toContain(`p2p:source.commit ${fleet.commitOn("h1")}`);
  });

  it("behaves as before without the setting", async () => {
    fleet.settings["busyWorkers"] = "defer";
    await fleet.deploy();
    expect(fleet.hosts.calls.join()).not.toContain("pending");
    expect(afterJobs()).toEqual(["w1"]);
  });
});
