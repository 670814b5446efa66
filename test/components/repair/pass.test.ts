/** The whole program on simulated hosts, in ordinary and in unattended runs. test/e2e/repair.test.ts has the command. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { stringify } from "yaml";
import { type Recap } from "../../../components/fleet/report/report";
import { readConfig } from "../../../components/fleet/resources/config";
import { convergeFleet } from "../../../components/fleet/resources/converge";
import { type HostGoal } from "../../../components/fleet/resources/goals";
import { REPAIR_VARIABLE } from "../../../components/fleet/unattended";
import { type Facts } from "../../../components/host/facts";
import { type ProbeResult } from "../../../components/host/probe/types";
import { type Verdict } from "../../../components/host/verdict";
import { FEATURES } from "../../../components/program/features";
import { type Notes } from "../../../components/repair/notes";
import { type RepairState } from "../../../components/repair/state";
import { SimulatedFleet } from "../fleet/rollout/simulatedFleet";
import { quietly, startStrictMocks } from "../mocks";

let mockFleet: SimulatedFleet;
let mockNotes: Notes | undefined;
let mockMore: Record<string, (facts: Facts) => Partial<Facts>>;

function mockProbes(hosts: readonly { name: string }[]): Map<string, ProbeResult> {
  return new Map(
    hosts.map(({ name }): [string, ProbeResult] => {
      const probe = mockFleet.probe(name);
      if (probe.class !== "ready") return [name, probe];
      return [name, { ...probe, facts: { ...probe.facts, ...mockMore[name]?.(probe.facts) } }];
    }),
  );
}

jest.mock("../../../components/host/probe/probe", () => ({
  ...jest.requireActual<object>("../../../components/host/probe/probe"),
  probeFleet: (targets: readonly { name: string }[]) => Promise.resolve(mockProbes(targets)),
}));
jest.mock("../../../components/fleet/resources/probe", () => ({
  ...jest.requireActual<object>("../../../components/fleet/resources/probe"),
  probeHosts: (goals: readonly HostGoal[]) => {
    mockFleet.begin(goals);
    return Promise.resolve({ goals, probes: mockProbes(goals) });
  },
}));
jest.mock("../../../components/fleet/resources/stage", () => ({
  ...jest.requireActual<object>("../../../components/fleet/resources/stage"),
  stageAll: (tasks: unknown) => Promise.resolve(tasks),
}));
jest.mock("../../../components/host/runPhase", () => ({
  ...jest.requireActual<object>("../../../components/host/runPhase"),
  runPhase: (_: unknown, phase: Verdict["phase"], input: string) =>
    Promise.resolve({ kind: "verdict", verdict: mockFleet.run(phase, input) }),
}));
jest.mock("../../../components/repair/notes", () => ({
  ...jest.requireActual<object>("../../../components/repair/notes"),
  readNotes: () => Promise.resolve(mockNotes),
}));
// Here it would read this whole package in every run.
jest.mock("../../../components/repair/programDigest", () => ({
  ...jest.requireActual<object>("../../../components/repair/programDigest"),
  programDigest: () => "the same",
}));
jest.mock("../../../components/drain/uniqueData", () => ({
  findUniqueData: () => Promise.resolve(new Map()),
}));

const folder = mkdtempSync(join(tmpdir(), "repair-"));
afterAll(() => rmSync(folder, { recursive: true }));
quietly();

const HOSTS = ["h1", "h2", "h3", "h4", "h5"];
const source = (digit: number) => ({ repository: "/srv/repo", commit: String(digit).repeat(40) });
let settings: Record<string, unknown>;
let inventory: { p2p_voters: string[]; hosts: Record<string, Record<string, unknown>> };
let outputs: { repair?: RepairState; recap?: Recap };
let registered: readonly unknown[];

async function up(variables: Record<string, string> = {}): Promise<void> {
  writeFileSync(join(folder, "hosts.yaml"), stringify(inventory));
  const all = Object.entries({ inventory: join(folder, "hosts.yaml"), ...settings });
  const textOf = (value: unknown) => (typeof value === "string" ? value : JSON.stringify(value));
  pulumi.runtime.setAllConfig(Object.fromEntries(all.map(([k, v]) => [`p2p:${k}`, textOf(v)])));
  registered = await startStrictMocks(
    (_type, name, inputs) => ({ id: `${name}-id`, state: { ...inputs, stdout: "" } }),
    false,
  );
  Object.assign(process.env, variables);
  try {
    const scope = { prefix: "", lastOutputs: { ...outputs }, nonce: "1" };
    outputs = await convergeFleet({ ...readConfig(), scope }, FEATURES);
  } finally {
    for (const name of Object.keys(variables)) delete process.env[name];
    await pulumi.runtime.disconnect();
  }
}

/** @returns the daemons that it has started */
async function pass(variables: Record<string, string> = {}): Promise<string[]> {
  await up({ ...variables, [REPAIR_VARIABLE]: join(folder, "result.json") });
  return [...mockFleet.started].sort();
}

const detailOf = (host: string) =>
  outputs.recap?.groups.find(({ hosts }) => hosts.includes(host))?.detail;
const later = (): string => new Date(Date.now() + 1).toISOString();

let clock = 0;
beforeEach(async () => {
  // A rollout waits for voters by this clock.
  jest.spyOn(performance, "now").mockImplementation(() => (clock += 600_000));
  jest.spyOn(console, "log").mockImplementation(() => undefined);
  [mockFleet, mockNotes, mockMore, outputs] = [new SimulatedFleet(), {}, {}, {}];
  settings = { repair: { maxPerDay: 2 }, source: source(1), slackWebhook: "https://example.com/a" };
  const entry = (name: string, index: number) => ({
    ssh_host: `192.0.2.${index + 1}`,
    p2p_public_host: `198.51.100.${index + 1}`,
    ringrift_path: "/srv/r/ai-service",
    p2p_enabled: true,
    role: name === "h1" ? "coordinator" : "backbone",
    status: "ready",
  });
  const hosts = Object.fromEntries(HOSTS.map((name, index) => [name, entry(name, index)]));
  inventory = { p2p_voters: ["h1", "h2", "h3"], hosts };
  await up();
});

const edit = (host: string, changes: object) => Object.assign(inventory.hosts[host] ?? {}, changes);

describe("a pass", () => {
  it("starts a daemon up to the limit, and again a day later", async () => {
    for (const started of [["h4"], ["h4"], []]) {
      mockFleet.faults.set("h4", "stopped");
      expect(await pass()).toEqual(started);
    }
    expect(detailOf("h4")).toContain("2 repairs in 24 hours");
    const old = new Date(Date.now() - 25 * 3_600_000).toISOString();
    outputs.repair = { ...(outputs.repair as RepairState), passes: { h4: [old, old] } };
    expect(await pass()).toEqual(["h4"]);
  });

  it("updates a host that missed the up", async () => {
    mockFleet.faults.set("h5", "no SSH");
    settings["source"] = source(2);
    await up();
    mockFleet.faults.clear();
    expect(await pass()).toEqual(["h5"]);
  });

  it.each<[string, () => unknown]>([
    ["the inventory", () => edit("h5", { status: "retired" })],
    ["p2p:source", () => (settings["source"] = source(2))],
    ["p2p:repair", () => delete settings["repair"]],
    ["the secrets", () => (settings["slackWebhook"] = "https://example.com/b")],
  ])("refuses a change of %s before it registers a resource", async (name, change) => {
    change();
    await expect(pass()).rejects.toThrow(`changed since the last confirmed up: ${name};`);
    expect(registered).toEqual([]);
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
    mockFleet.faults.set("h4", "lock").set("h5", "lock");
    settings["source"] = source(2);
    await up();
    mockFleet.faults.clear();
    expect(await pass()).toEqual([]);
    mockFleet.faults.set("h4", "off");
    expect(await pass()).toEqual([]);
    expect(detailOf("h2")).toContain("its release has failed on h4");
  });

  it("ends no training, whatever the settings and variables allow", async () => {
    settings = { ...settings, source: source(2), rollout: { endJobs: true } };
    mockFleet.faults.set("h5", "no SSH");
    await up();
    mockFleet.faults.set("h5", "training");
    expect(await pass({ P2P_END_JOBS: "true" })).toEqual([]);
    expect(detailOf("h5")).toContain("training runs here");
  });

  it("keeps the quorum, whatever the settings allow", async () => {
    settings = { ...settings, source: source(2), allowQuorumLoss: true };
    mockFleet.faults.set("h2", "no SSH");
    await up();
    mockFleet.faults.clear();
    mockFleet.faults.set("h3", "off");
    expect(await pass()).toEqual([]);
    expect(detailOf("h2")).toContain("quorum");
  });

  it("removes no host, and leaves a drained one alone", async () => {
    mockFleet.faults.set("h5", "no SSH");
    // A retired host without a key counts as never deployed.
    const key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEB";
    edit("h5", { status: "retired", ssh_host_key: key });
    await up();
    mockFleet.faults.clear();
    mockFleet.faults.set("h4", "stopped");
    mockMore["h4"] = () => ({ drain: { since: null, operator: null, forwarder: "absent" } });
    expect(await pass()).toEqual([]);
    expect(detailOf("h4")).toContain("drained");
    expect(detailOf("h5")).toContain("removes nothing");
  });

  it("does not finish a change of voters", async () => {
    mockFleet.faults.set("h1", "no SSH");
    inventory.p2p_voters = ["h1", "h4", "h5"];
    await up();
    mockFleet.faults.clear();
    await expect(pass()).rejects.toThrow("a change of the voters is not finished");
  });

  it("is paused by a rollback until the next complete up, also if its clock is ahead", async () => {
    mockNotes = { rollback: { kind: "rollback", at: "2999-01-01T00:00:00.000Z", operator: "ops" } };
    await expect(pass()).rejects.toThrow("fleet rollback ran");
    await up({ P2P_LIMIT: "h4" });
    await expect(pass()).rejects.toThrow("fleet rollback ran");
    await up();
    expect(await pass()).toEqual([]);
    const rolledBackFrom = { digest: "other", commit: null, at: later() };
    mockMore["h4"] = ({ release }) => ({ release: { ...release, rolledBackFrom } });
    await expect(pass()).rejects.toThrow("fleet rollback ran on h4");
  });

  it("does not run while it is paused, or cannot tell", async () => {
    mockNotes = { pause: { kind: "pause", at: later(), operator: "ops", isPaused: true } };
    await up();
    await expect(pass()).rejects.toThrow("ops paused it");
    mockNotes = undefined;
    await expect(pass()).rejects.toThrow("none of the hosts that record a pause answers");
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
