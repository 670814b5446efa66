/** What proves code, what rejects it, and whom one host's trouble may hold. */

import { setImmediate } from "node:timers/promises";
import {
  previewedState,
  withShownInputs,
} from "../../../../components/features/confirmation/shownInputs";
import { withNamedRef } from "../../../../components/fleet/deploys/namedCommit";
import { withoutWaiting } from "../../stack";
import { ReleasingFleet, type Up } from "./fleet";
import { expectSoundSequence } from "./walk";

withoutWaiting();

it.each([
  "idle commit and up; w1 is busy; w2 is busy; w3 is busy; up",
  "idle commit and up; remove w1; edit a setting; add a worker; up",
  "idle commit and up killed after 1; edit a setting; up on h*; up",
  "good commit and up; idle commit and up; roll back w2; pin 2; up; pin 3; lose the leader; up",
  "w1 cannot fetch; w2 has local work; good commit and up",
  "w3 has local work; good commit and up; good commit and up; roll back and pin; edit a setting; up; lose the leader; up",
  "good commit and up; w3 has local work; roll back and pin",
  "good commit and up on w1; break a setting; up; edit a setting; up",
  "good commit and up; w1 dies; roll back; w1 returns; up killed after 1; up",
  "good commit and up; roll back w1; up",
])("finds no fault in: %s", expectSoundSequence);

describe("a fleet", () => {
  let fleet: ReleasingFleet;
  const canaries = async (up?: Up) =>
    (await fleet.deploy(up)).activations.flatMap(({ host, isSoaked }) => (isSoaked ? host : []));
  const lacking = () => fleet.names.filter((name) => fleet.commitOn(name) !== fleet.pinned);

  function forgetVerdicts(): void {
    fleet.outputs = { ...fleet.outputs, verdicts: undefined };
    for (const host of fleet.hosts.all()) host.releases.verdicts = [];
  }

  beforeEach(async () => {
    fleet = new ReleasingFleet(["w1", "w2", "w3", "w4", "w5"]);
    await fleet.deploy();
  });

  it("names both remedies after an inconclusive second trial, and ships once the check passes", async () => {
    const commit = fleet.commit("idle");
    await fleet.deploy();
    fleet.hosts.idleCommits.clear();
    for (const name of fleet.workers) fleet.hosts.faults.set(name, "busy");
    const { said, recap } = await fleet.up();
    expect([recap.light, fleet.hostsOn(commit)]).toEqual(["red", []]);
    expect(said).toMatch(
      /rejected on w1\. .* without a job follows the leader and asks.*SKIP_CHECKS/,
    );
    fleet.hosts.faults.delete("w4");
    expect([await canaries(), lacking()]).toEqual([["w4"], []]);
  });

  it("keeps a rejection despite a shorter soak, until the setting skips the checks", async () => {
    const commit = fleet.commit("idle");
    await fleet.deploy();
    fleet.settings["rollout"] = { soakSeconds: 0 };
    expect([await canaries(), fleet.hostsOn(commit)]).toEqual([["w2"], []]);
    fleet.settings["rollout"] = { skipChecks: true };
    await fleet.deploy({ limit: "w3" });
    delete fleet.settings["rollout"];
    expect([await canaries(), lacking()]).toEqual([[], []]);
  });

  it("lets no other service clear the rejection by a service", async () => {
    fleet.settings["services"] = {
      export: { command: ["python", "export.py"], hosts: ["w1"] },
      tidy: { command: ["python", "tidy.py"], hosts: "all" },
    };
    await fleet.deploy();
    fleet.commit("good");
    const failure = { step: "service export", error: "it has exited", check: "services" };
    const w1 = fleet.hosts.host("w1") as unknown as { start(spec: unknown): unknown };
    const start = w1.start.bind(w1);
    const failing = jest.spyOn(w1, "start").mockImplementation((spec) => start(spec) ?? failure);
    expect([await canaries(), await canaries(), lacking()]).toEqual([["w1"], ["w1"], fleet.names]);
    failing.mockRestore();
    expect([await canaries(), lacking()]).toEqual([["w1"], []]);
  });

  it("tries a proven commit afresh with other requirements", async () => {
    fleet.commit("good");
    await fleet.deploy({ limit: "w1" });
    fleet.settings["requirements"] = ["numpy"];
    expect(await canaries()).toEqual(["w2"]);
  });

  it("needs a new trial for a proof that only a worker remembers", async () => {
    fleet.commit("good");
    await fleet.deploy({ killedAfter: 1 });
    expect([await canaries(), lacking()]).toEqual([["w2"], []]);
  });

  it("holds code back that only a worker remembers as rejected, and stores nothing of that", async () => {
    const commit = fleet.commit("idle");
    await fleet.deploy({ killedAfter: 1 });
    const { said } = await fleet.up({ P2P_LIMIT: "h*" });
    expect(fleet.hostsOn(commit)).toEqual([]);
    expect(said).toContain("only w1 remembers that this code has failed");
    expect(fleet.outputs.verdicts?.code.map((one) => one.commit)).not.toContain(commit);
  });

  it("prefers a canary whose settings stay", async () => {
    fleet.hosts.faults.set("w1", "off");
    fleet.variables = { STEP: "1" };
    await fleet.deploy();
    fleet.hosts.faults.clear();
    const idle = fleet.commit("idle");
    expect([await canaries(), fleet.hostsOn(idle)]).toEqual([["w2"], []]);
  });

  it("takes what the voters run at the upgrade as proven, and what has failed as rejected", async () => {
    const good = fleet.commit("good");
    await fleet.deploy({ limit: "w1,h2" });
    const idle = fleet.commit("idle");
    await fleet.deploy();
    forgetVerdicts();
    fleet.variables = { STEP: "1" };
    await fleet.deploy();
    expect(fleet.hostsOn(idle)).toEqual([]);
    fleet.pinned = good;
    expect([await canaries(), lacking()]).toEqual([[], []]);
  });

  it("lets no broken worker reject what the others ran at the upgrade", async () => {
    fleet.hosts.faults.set("w5", "bad release");
    fleet.commit("good");
    await fleet.deploy();
    forgetVerdicts();
    await fleet.deploy();
    fleet.edit("w6", {});
    await fleet.deploy();
    expect(lacking()).toEqual(["w5"]);
  });

  it("rolls no host back to rejected code that it was installed with", async () => {
    const [first, idle] = [fleet.pinned, fleet.commit("idle")];
    fleet.edit("w6", {});
    await fleet.deploy();
    fleet.commit("good");
    await fleet.deploy();
    await fleet.rollBack();
    fleet.pinned = first;
    expect([fleet.hostsOn(idle), lacking()]).toEqual([[], ["w6"]]);
  });

  it("replaces three canaries that cannot fetch, and begins with another host next time", async () => {
    const cutOff = ["w1", "w2", "w3", "w4"];
    for (const name of cutOff) fleet.hosts.faults.set(name, "no fetch");
    fleet.commit("good");
    expect((await fleet.up()).said).toContain("held: canary w4 failed");
    expect([await canaries(), lacking()]).toEqual([["w5"], cutOff]);
  });

  it("takes no canary that is known to fail, although it alone asks for work", async () => {
    for (const name of fleet.workers) fleet.hosts.faults.set(name, name === "w3" ? "lock" : "busy");
    fleet.commit("good");
    expect([await canaries(), lacking()]).toEqual([["w1"], ["w3"]]);
  });

  it("gets past a worker on which no new release starts", async () => {
    fleet.hosts.faults.set("w1", "bad release");
    fleet.commit("good");
    expect([await canaries(), await canaries(), lacking()]).toEqual([["w1"], ["w2"], ["w1"]]);
  });

  it("rolls back around local work, which the plan names", async () => {
    const commit = fleet.commit("good");
    await fleet.deploy();
    const edited = ["h2", "w1", "w2", "w3", "w4"];
    for (const name of edited) fleet.hosts.faults.set(name, "local work");
    const { hosts } = await fleet.rollBack([], { dryRun: true });
    const named = hosts.filter(({ detail }) => /will fail: .*local changes/.test(detail));
    expect(named.map(({ host }) => host)).toEqual(edited);
    await fleet.rollBack();
    expect(fleet.hostsOn(commit)).toEqual(edited);
  });

  describe("with p2p:daemonPaths", () => {
    /** Pins a commit that changes only a README. */
    function commitText(): void {
      const parent = fleet.pinned;
      fleet.hosts.sameCode.set(fleet.commit(fleet.qualities.get(parent) ?? "good"), parent);
    }

    it("restarts only the host that runs other code, and defers no training", async () => {
      fleet.hosts.faults.set("w1", "off");
      fleet.commit("good");
      await fleet.deploy();
      fleet.hosts.faults.set("w2", "training").delete("w1");
      commitText();
      expect([await canaries(), fleet.hosts.started, lacking()]).toEqual([[], ["w1"], []]);
    });

    it("withdraws no code by a rollback of settings and a README", async () => {
      fleet.hosts.faults.set("w1", "off");
      const good = fleet.commit("good");
      await fleet.deploy();
      commitText();
      fleet.variables = { STEP: "1" };
      await fleet.deploy();
      await fleet.rollBack();
      fleet.hosts.faults.clear();
      fleet.pinned = good;
      expect([await canaries(), lacking()]).toEqual([[], []]);
    });

    it("ships no rejected code under another commit's name", async () => {
      fleet.commit("idle");
      await fleet.deploy({ killedAfter: 1 });
      for (const name of fleet.workers) fleet.hosts.faults.set(name, "busy");
      commitText();
      await fleet.deploy();
      expect(lacking()).toEqual(fleet.names);
    });

    it("rolls back to the code before, also where the last commit has not arrived", async () => {
      const [first, second] = [fleet.pinned, fleet.commit("good")];
      await fleet.deploy();
      commitText();
      await fleet.deploy({ limit: "h*" });
      await fleet.rollBack();
      expect(fleet.hostsOn(first)).toEqual(fleet.names);
      fleet.pinned = second;
      expect(await canaries()).toEqual(["w1"]);
    });
  });

  it.each([
    ["h5", "an earlier run"],
    ["w5", "the same run"],
  ])("stops waiting for the job on %s after the rollback of %s", async (busy, shippedBy) => {
    const { hosts } = fleet;
    await fleet.deploy();
    const commit = fleet.commit("good");
    hosts.faults.set(busy, "training");
    const isEarlier = shippedBy === "an earlier run";
    if (isEarlier) await fleet.deploy();
    const runPhase = hosts.runPhase.bind(hosts);
    hosts.runPhase = async (connection, phase, stdin) => {
      const result = await runPhase(connection, phase, stdin);
      if (result.kind !== "verdict" || result.verdict.outcome !== "deferred") return result;
      while (lacking().length > 1) await setImmediate();
      // The colleague has another shell, without the limit of this run.
      delete process.env["P2P_LIMIT"];
      await fleet.rollBack();
      hosts.faults.delete(busy);
      return result;
    };
    const { said } = await fleet.up({
      P2P_WAIT_FOR_JOBS: "true",
      ...(isEarlier && { P2P_LIMIT: busy }),
    });
    expect([fleet.hostsOn(commit), fleet.drained]).toEqual([[], []]);
    expect(said).toContain("has recorded a rollback during this run");
    expect(said).not.toContain("switches by itself");
  });

  describe("with a worker whose report is wrong", () => {
    const UNKNOWN = "9".padEnd(40, "a");
    let commits: string[];
    const recordsOf = (name: string) => fleet.hosts.host(name).releases;

    beforeEach(async () => {
      commits = [fleet.pinned, fleet.commit("good")];
      await fleet.deploy();
    });

    it("rolls back to what the voters ran, whatever its record of the deploy says", async () => {
      const last = recordsOf("w4").deploys.at(-1)!;
      recordsOf("w4").deploys = [{ ...last, revision: 1, from: { ...last.from, commit: UNKNOWN } }];
      const { advice } = await fleet.rollBack();
      expect(fleet.hostsOn(commits[0]!)).toEqual(fleet.names);
      expect(advice.join()).not.toContain(UNKNOWN);
    });

    it("prints no commit that only its previous release names", async () => {
      fleet.hosts.moreFacts = (name, { release }) =>
        name === "w4" && release.previous
          ? { release: { ...release, previous: { ...release.previous, commit: UNKNOWN } } }
          : {};
      const { advice, hosts } = await fleet.rollBack(["w4"]);
      expect(hosts).toMatchObject([{ host: "w4", outcome: "done" }]);
      expect(advice.join()).not.toMatch(/source\.commit|9a{39}/);
    });

    it("goes back to a commit that it alone calls rejected", async () => {
      fleet.commit("good");
      await fleet.deploy();
      const proof = recordsOf("w4").verdicts.find(({ commit }) => commit === commits[1])!;
      recordsOf("w4").keep([{ ...proof, state: "rejected", serial: 99 }]);
      await fleet.rollBack();
      expect(fleet.hostsOn(commits[1]!)).toEqual(fleet.names);
    });

    it("tries a commit on a canary although it reports that as the code which it runs", async () => {
      const idle = fleet.commit("idle");
      const running = fleet.hosts.host("w4").daemonCodeOf(idle);
      fleet.hosts.moreFacts = (name, { daemonCode }) =>
        name === "w4" && daemonCode ? { daemonCode: { ...daemonCode, running } } : {};
      await fleet.deploy();
      expect(fleet.hostsOn(idle).filter((name) => name !== "w4")).toEqual([]);
    });

    it("drains nobody for its record of a rollback, and keeps its far future from the voters", async () => {
      const last = recordsOf("w4").deploys.at(-1)!;
      const id = "2099-01-01T00:00:00.000Z";
      recordsOf("w4").record({ ...last, id, action: "rollback", from: last.to, to: last.from });
      fleet.hosts.faults.set("w1", "training");
      fleet.commit("crashing");
      await fleet.deploy();
      expect(fleet.drained).toEqual([]);
      await fleet.rollBack();
      expect(JSON.stringify(recordsOf("h2").deploys)).not.toContain("2099");
    });
  });

  it("refuses a yes and an approval that are older than a rollback", async () => {
    const commit = fleet.commit("good");
    await fleet.deploy();
    fleet.edit("w6", {});
    const approval = await withShownInputs(async () => {
      await fleet.preview();
      await fleet.rollBack();
      await expect(fleet.up()).rejects.toThrow(/out of date.*fleet rollback/);
      return { FLEET_PREVIEWED_STATE: previewedState() };
    });
    await expect(fleet.up(approval)).rejects.toThrow("fleet rollback");
    expect(fleet.hostsOn(commit)).toEqual([]);
    await withNamedRef(commit, () => withShownInputs(() => fleet.preview().then(() => fleet.up())));
    expect(lacking()).toEqual([]);
  });
});
