/** The whole program on simulated hosts, in ordinary and in unattended runs. test/e2e/repair.soak.test.ts has the command. */

import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type RepairRecords, RECORDS_FOLDER } from "../../../../components/features/repair/records";
import { type FinishedPass, type RepairState } from "../../../../components/features/repair/state";
import { type Recap } from "../../../../components/fleet/report/report";
import {
  LOCK_TEST_VARIABLE,
  REPAIR_VARIABLE,
} from "../../../../components/fleet/settings/unattended";
import { type Facts } from "../../../../components/host/facts";
import { type SimulatedHosts } from "../../../../lab/simulation/hosts";
import { SimulatedStack, withoutWaiting } from "../../../simulation/stack";

// Here it would read this whole package in every run.
jest.mock("../../../../components/features/repair/programDigest", () => ({
  ...jest.requireActual<object>("../../../../components/features/repair/programDigest"),
  programDigest: () => "the same",
}));

let stack: SimulatedStack;
let hosts: SimulatedHosts;
/** What the hosts have noted; undefined if none of them answers. */
let notes: RepairRecords | undefined;
let moreFacts: Record<string, (facts: Facts) => Partial<Facts>>;

const folder = mkdtempSync(join(tmpdir(), "repair-"));
afterAll(() => rmSync(folder, { recursive: true }));
withoutWaiting();

const HOSTS = ["h1", "h2", "h3", "h4", "h5"];
const source = (digit: number) => ({ repository: "/srv/repo", commit: String(digit).repeat(40) });
let settings: Record<string, unknown>;
let outputs: { repair?: RepairState; recap?: Recap };

async function up(variables: Record<string, string> = {}): Promise<void> {
  Object.assign(stack, { settings, outputs });
  outputs = (await stack.up(variables)).outputs;
}

/** @returns the daemons that it has started */
async function pass(variables: Record<string, string> = {}): Promise<string[]> {
  await up({ ...variables, [REPAIR_VARIABLE]: join(folder, "result.json") });
  return [...hosts.started].sort();
}

const detailOf = (host: string) =>
  outputs.recap?.groups.find(({ hosts }) => hosts.includes(host))?.detail;
const later = (): string => new Date(Date.now() + 1).toISOString();

beforeEach(async () => {
  stack = new SimulatedStack(HOSTS);
  [hosts, notes, moreFacts, outputs] = [stack.hosts, {}, {}, {}];
  hosts.moreFacts = (name, facts) => moreFacts[name]?.(facts) ?? {};
  hosts.handlers.push((_, { command }) => {
    if (!notes || !command.includes(`cat ${RECORDS_FOLDER}/`)) return undefined;
    return [...Object.values(notes).map((note) => JSON.stringify(note)), "notes-done"].join("\n");
  });
  settings = { repair: { maxPerDay: 2 }, source: source(1), slackWebhook: "https://example.com/a" };
  await up();
});

const edit = (host: string, changes: Record<string, unknown>) => stack.edit(host, changes);

describe("a pass", () => {
  it("starts a daemon up to the limit, and again a day later", async () => {
    for (const started of [["h4"], ["h4"], []]) {
      hosts.faults.set("h4", "stopped");
      expect(await pass()).toEqual(started);
    }
    expect(detailOf("h4")).toContain("2 repairs in 24 hours");
    const old = new Date(Date.now() - 25 * 3_600_000).toISOString();
    outputs.repair = { ...(outputs.repair as RepairState), starts: { h4: [old, old] } };
    expect(await pass()).toEqual(["h4"]);
  });

  it("repairs the deleted logs of a host that trains, and restarts nothing", async () => {
    hosts.faults.set("h4", "training");
    hosts.host("h4").hasDeletedLogs = true;
    expect([await pass(), hosts.host("h4").hasDeletedLogs]).toEqual([[], false]);
  });

  it("starts a daemon although other repairs have reached the limit", async () => {
    moreFacts["h4"] = () => ({ isCopy: true });
    for (const detail of ["files", "files", "2 repairs in 24 hours"]) {
      await pass();
      expect(detailOf("h4")).toContain(detail);
    }
    hosts.faults.set("h4", "stopped");
    expect(await pass()).toEqual(["h4"]);
  });

  it("finds out in a preview whether it has work", async () => {
    const file = join(folder, "result.json");
    const found = [];
    for (const fault of [undefined, "off", "stopped"] as const) {
      if (fault) hosts.faults.set("h4", fault);
      await stack.preview({ [REPAIR_VARIABLE]: file });
      found.push((JSON.parse(readFileSync(file, "utf8")) as FinishedPass).hasWork);
    }
    expect(found).toEqual([false, false, true]);
  });

  it("that only tests the lock ends before it registers a resource", async () => {
    hosts.faults.set("h4", "stopped");
    await expect(pass({ [LOCK_TEST_VARIABLE]: "true" })).rejects.toThrow("nothing to do");
    expect(stack.registered).toEqual([]);
  });

  it("updates a host that missed the up", async () => {
    hosts.faults.set("h5", "no SSH");
    settings["source"] = source(2);
    await up();
    hosts.faults.clear();
    expect(await pass()).toEqual(["h5"]);
  });

  // `--fetch` cannot tell two inventories apart that differ only in their secrets.
  it("minds only those secrets of the inventory that a host gets", async () => {
    const secrets = (value: string) => ({ ssh_password: value, p2p_env: { HF_TOKEN: "first" } });
    edit("h5", secrets("first"));
    await up();
    edit("h5", secrets("second"));
    hosts.faults.set("h4", "stopped");
    expect(await pass()).toEqual(["h4"]);
    edit("h5", { p2p_env: { HF_TOKEN: "second" } });
    await expect(pass()).rejects.toThrow("confirmed up: the secrets;");
  });

  it.each<[string, () => unknown]>([
    ["the inventory", () => edit("h5", { status: "retired" })],
    ["p2p:source", () => (settings["source"] = source(2))],
    ["p2p:repair", () => delete settings["repair"]],
    ["the secrets", () => (settings["slackWebhook"] = "https://example.com/b")],
  ])("refuses a change of %s before it registers a resource", async (name, change) => {
    change();
    await expect(pass()).rejects.toThrow(`changed since the last confirmed up: ${name};`);
    expect(stack.registered).toEqual([]);
    expect(JSON.parse(readFileSync(join(folder, "result.json"), "utf8"))).toMatchObject({
      outcome: "refused",
    });
  });

  it("neither spreads nor reverts what an up gave to some hosts", async () => {
    await up({ P2P_LIMIT: "h4" });
    expect(await pass()).toEqual([]);
    settings["source"] = source(2);
    await up({ P2P_LIMIT: "h4" });
    await expect(pass()).rejects.toThrow("only some hosts");
    settings["source"] = source(1);
    await expect(pass()).rejects.toThrow("only some hosts");
  });

  it("tries a release that failed on the canary nowhere, also while the canary is away", async () => {
    hosts.faults.set("h4", "lock").set("h5", "lock");
    settings["source"] = source(2);
    await up();
    hosts.faults.clear();
    expect(await pass()).toEqual([]);
    hosts.faults.set("h4", "off");
    expect(await pass()).toEqual([]);
    expect(detailOf("h2")).toContain("its release has failed on h4");
  });

  it("repairs a voter that lacks proven code, although a worker has local work", async () => {
    hosts.faults.set("h2", "training").set("h5", "local work");
    settings["source"] = source(2);
    await up();
    hosts.faults.set("h2", "stopped");
    expect(await pass()).toEqual(["h2"]);
  });

  it("ends no training, whatever the settings and variables allow", async () => {
    settings = { ...settings, source: source(2), rollout: { endJobs: true } };
    hosts.faults.set("h5", "no SSH");
    await up();
    hosts.faults.set("h5", "training");
    expect(await pass({ P2P_END_JOBS: "true" })).toEqual([]);
    expect(detailOf("h5")).toContain("training runs here");
  });

  it.each([[["h5"]], [["h4", "h5"]]])("spends no repairs while it waits for %s", async (busy) => {
    // With `drain`, a busy worker gets a turn, in which it is deferred. The next test is about that.
    settings["busyWorkers"] = "defer";
    settings["secretEnv"] = { KEY: "the first value" };
    await up();
    settings = { ...settings, source: source(2), secretEnv: { KEY: "the second value" } };
    for (const name of busy) hosts.faults.set(name, "training");
    await up();
    await pass();
    expect([hosts.calls, outputs.repair?.passes]).toEqual([[], {}]);
    hosts.faults.clear();
    expect(await pass()).toContain("h5");
  });

  it("neither counts, extends nor repeats a pending switch", async () => {
    await up();
    settings["source"] = source(2);
    hosts.faults.set("h5", "training");
    await up();
    await stack.preview({ [REPAIR_VARIABLE]: join(folder, "result.json") });
    expect(readFileSync(join(folder, "result.json"), "utf8")).toContain('"hasWork":false');
    await pass();
    const host = hosts.host("h5");
    expect(hosts.calls).not.toContain("h5 pending");
    expect([host.pending.isDrained, outputs.repair?.passes]).toEqual([true, {}]);
    jest.spyOn(Date, "now").mockReturnValue(Date.now() + 13 * 3_600_000);
    host.lookAtPendingSwitch();
    await pass();
    expect(host.pending.facts()).toMatchObject({
      hasDrainLease: false,
      pendingSwitch: { state: "expired" },
    });
  });

  it("keeps a pending switch when it brings the settings to a host that was off", async () => {
    await up();
    settings["env"] = { STEP: "1" };
    hosts.faults.set("h4", "off").set("h5", "training");
    await up();
    edit("h6", {});
    await up();
    hosts.faults.delete("h4");
    expect(await pass()).toEqual(["h4"]);
    hosts.faults.clear();
    hosts.host("h5").lookAtPendingSwitch();
    expect(hosts.host("h5").setting("STEP")).toBe("1");
  });

  it("keeps the quorum, whatever the settings allow", async () => {
    settings = { ...settings, source: source(2), allowQuorumLoss: true };
    hosts.faults.set("h2", "no SSH");
    await up();
    hosts.faults.clear();
    hosts.faults.set("h3", "off");
    expect(await pass()).toEqual([]);
    expect(detailOf("h2")).toContain("quorum");
  });

  it("removes no host, and leaves a drained one alone", async () => {
    hosts.faults.set("h5", "no SSH");
    edit("h5", { status: "retired" });
    await up();
    hosts.faults.clear();
    hosts.faults.set("h4", "stopped");
    moreFacts["h4"] = () => ({ drain: { since: null, operator: null, forwarder: "absent" } });
    expect(await pass()).toEqual([]);
    expect(detailOf("h4")).toContain("drained");
    expect(detailOf("h5")).toContain("removes nothing");
  });

  it("does not finish a change of voters", async () => {
    hosts.faults.set("h1", "no SSH");
    stack.voters = ["h1", "h4", "h5"];
    await up();
    hosts.faults.clear();
    await expect(pass()).rejects.toThrow("a change of the voters is not finished");
  });

  it("is paused by a rollback until the next complete up, also if its clock is ahead", async () => {
    notes = { rollback: { kind: "rollback", at: "2999-01-01T00:00:00.000Z", operator: "ops" } };
    await expect(pass()).rejects.toThrow("fleet rollback ran");
    await up({ P2P_LIMIT: "h4" });
    await expect(pass()).rejects.toThrow("fleet rollback ran");
    await up();
    expect(await pass()).toEqual([]);
    const rolledBackFrom = { digest: "other", commit: null, at: later() };
    moreFacts["h2"] = ({ release }) => ({ release: { ...release, rolledBackFrom } });
    await expect(pass()).rejects.toThrow("fleet rollback ran on h2");
  });

  it("leaves a worker alone that reports a rollback, and repairs the others", async () => {
    const rolledBackFrom = { digest: "other", commit: null, at: later() };
    moreFacts["h4"] = ({ release }) => ({ release: { ...release, rolledBackFrom } });
    for (const name of ["h1", "h4"]) hosts.faults.set(name, "stopped");
    expect(await pass()).toEqual(["h1"]);
    expect(detailOf("h4")).toContain("repair undoes no rollback");
  });

  it("does not run while it is paused, or cannot tell", async () => {
    notes = { pause: { kind: "pause", at: later(), operator: "ops", isPaused: true } };
    await up();
    await expect(pass()).rejects.toThrow("ops paused it");
    notes = undefined;
    await expect(pass()).rejects.toThrow("none of the hosts that record a pause answers");
  });
});

describe("a service of the team", () => {
  const WHY = "exited with status 1: the key has expired";
  const CRASHES = `the service backup keeps crashing on h4: ${WHY}`;

  function becomes(fact: object, installed: object = {}): void {
    moreFacts["h4"] = ({ teamServices }) => {
      const found = teamServices?.["backup"];
      const backup = { ...found, ...fact, installed: { ...found?.installed, ...installed } };
      return { teamServices: { backup } } as Partial<Facts>;
    };
  }

  beforeEach(async () => {
    settings["services"] = { backup: { hosts: "all", command: ["backup"] } };
    await up();
  });

  it("that keeps crashing is reported, and uses up no repairs", async () => {
    becomes({ condition: "crashed", exits: 3, why: WHY }, { state: "restarting" });
    for (let count = 0; count < 3; count++) await pass();
    expect(outputs.recap).toMatchObject({ light: "red", reasons: [CRASHES] });
    expect(outputs.repair?.passes).toEqual({});
    hosts.faults.set("h4", "stopped");
    expect(await pass()).toEqual(["h4"]);
    expect(outputs.recap?.reasons).toContain(CRASHES);
  });

  it("that keeps crashing is restarted by up, which names it", async () => {
    becomes({ condition: "crashed", exits: 3, why: WHY });
    await up();
    expect(outputs.recap).toMatchObject({ light: "green" });
    expect([detailOf("h4"), outputs.recap?.notices]).toEqual([
      "release",
      expect.arrayContaining([CRASHES]),
    ]);
  });

  it("whose runner waits is only reported", async () => {
    becomes({ condition: "stopped", why: "a reason" });
    await pass();
    expect(outputs.recap?.reasons).toEqual(["the service backup waits on h4: a reason"]);
    expect(outputs.repair?.passes).toEqual({});
  });

  it.each([
    [{ condition: "crashed", exits: 3 }, 1],
    [{ condition: "crashed", exits: 1, why: "failover keeps crashing" }, 0],
    [{ condition: "stopped", leaderOnly: true }, 1],
    [{ condition: "stopped" }, 0],
  ])("with %j gives the chat %i sentences", async (fact, count) => {
    becomes(fact);
    await pass();
    const { news } = JSON.parse(readFileSync(join(folder, "result.json"), "utf8")) as FinishedPass;
    expect(news).toHaveLength(count);
  });

  it.each([
    ["stopped", { condition: "stopped" }, { state: "stopped" }],
    ["given up by its supervisor", { condition: "crashed", exits: 3 }, { state: "failed" }],
    ["edited, and crashes", { condition: "crashed", exits: 3 }, { digest: null }],
  ])("is repaired if it was %s", async (_, fact, installed) => {
    becomes(fact, installed);
    await pass();
    expect(outputs.repair?.passes).toEqual({ h4: [expect.any(String)] });
  });
});

it("an up without changes stores the same, and nothing without the setting", async () => {
  const { repair } = outputs;
  await up();
  expect(outputs.repair).toEqual(repair);
  delete settings["repair"];
  await up();
  expect(outputs).not.toHaveProperty("repair");
});
