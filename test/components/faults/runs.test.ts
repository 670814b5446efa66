/** Whole runs on simulated hosts, whose checkouts have the faults of their commits. */

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { stringify } from "yaml";
import { readConfig } from "../../../components/fleet/resources/config";
import { convergeFleet } from "../../../components/fleet/resources/converge";
import { type HostGoal } from "../../../components/fleet/resources/goals";
import { type Task } from "../../../components/fleet/resources/task";
import { type ProbeResult } from "../../../components/host/probe/types";
import { type ActivatePresent } from "../../../components/host/spec";
import { type Verdict } from "../../../components/host/verdict";
import { FEATURES } from "../../../components/program/features";
import { WRONG_FILE } from "../../../components/ringrift/faults";
import { SimulatedFleet } from "../fleet/rollout/simulatedFleet";
import { quietly, startStrictMocks } from "../mocks";

const [SOUND, FAULTY] = ["a".repeat(40), "b".repeat(40)];
const HOSTS = ["h1", "h2", "h3", "h4", "h5"];

let mockFleet: SimulatedFleet;
let mockTasks: readonly Task[];
/** By host: whether the team's own edit of the checkout has brought or mended the fault. */
let edits: Record<string, boolean>;
let lastOutputs: Record<string, unknown>;

function mockProbe(targets: readonly { name: string }[]): Map<string, ProbeResult> {
  return new Map(
    targets.map(({ name }) => {
      const probe = mockFleet.probe(name);
      if (probe.class !== "ready") return [name, probe];
      const { source } = probe.facts;
      const facts = {
        ...probe.facts,
        source: source?.commit ? { ...source, dirty: name in edits } : null,
        codeFaults: (edits[name] ?? source?.commit === FAULTY) ? [WRONG_FILE] : [],
      };
      return [name, { ...probe, facts }];
    }),
  );
}

jest.mock("../../../components/host/probe/probe", () => ({
  ...jest.requireActual<object>("../../../components/host/probe/probe"),
  probeFleet: (targets: readonly { name: string }[]) => Promise.resolve(mockProbe(targets)),
}));
jest.mock("../../../components/fleet/resources/probe", () => ({
  ...jest.requireActual<object>("../../../components/fleet/resources/probe"),
  probeHosts: (goals: readonly HostGoal[]) => {
    mockFleet.begin(goals);
    return Promise.resolve({ goals, probes: mockProbe(goals) });
  },
}));
jest.mock("../../../components/fleet/resources/stage", () => ({
  ...jest.requireActual<object>("../../../components/fleet/resources/stage"),
  // The goals may have been revised since the probe.
  stageAll: (tasks: readonly Task[]) => {
    const goals = tasks.map(({ name, prepare, activate }) => ({
      name,
      prepare: prepare.spec,
      activate: activate.spec,
    }));
    mockFleet.begin(goals as HostGoal[]);
    return Promise.resolve((mockTasks = tasks));
  },
}));
jest.mock("../../../components/host/runPhase", () => ({
  ...jest.requireActual<object>("../../../components/host/runPhase"),
  runPhase: (_: unknown, phase: Verdict["phase"], input: string) =>
    Promise.resolve({ kind: "verdict", verdict: mockFleet.run(phase, input) }),
}));

const folder = mkdtempSync(join(tmpdir(), "faults-"));
afterAll(() => rmSync(folder, { recursive: true }));
quietly();
let now = 0;
beforeEach(() => {
  // A rollout waits for voters by this clock.
  jest.spyOn(performance, "now").mockImplementation(() => (now += 600_000));
  jest.spyOn(console, "log").mockImplementation(() => undefined);
  [mockFleet, edits, lastOutputs] = [new SimulatedFleet(), {}, {}];
});

const LOOP = { command: "python scripts/master_loop.py", hosts: "leader" };

/** @param commit null for a stack without `p2p:source` */
async function run(commit: string | null, settings: object = {}, leader = "h1", isPreview = false) {
  const entry = (name: string) => ({
    ssh_host: `192.0.2.${name.slice(1)}`,
    p2p_public_host: `198.51.100.${name.slice(1)}`,
    ringrift_path: "/srv/r/ai-service",
    p2p_enabled: true,
    role: name === leader ? "coordinator" : "backbone",
  });
  const inventory = join(folder, "hosts.yaml");
  const hosts = Object.fromEntries(HOSTS.map((name) => [name, entry(name)]));
  writeFileSync(inventory, stringify({ p2p_voters: HOSTS.slice(0, 3), hosts }));
  const all = {
    ...{ inventory, ringrift: { loop: false }, policy: { maxUnreachable: 1 } },
    ...{ services: { own: LOOP, other: { command: "python other.py", hosts: "leader" } } },
    ...(commit ? { source: { repository: "file:///repo", commit } } : {}),
    ...settings,
  };
  const text = (value: unknown) => (typeof value === "string" ? value : JSON.stringify(value));
  pulumi.runtime.setAllConfig(
    Object.fromEntries(Object.entries(all).map(([key, value]) => [`p2p:${key}`, text(value)])),
  );
  await startStrictMocks(
    (_type, name, inputs) => ({ id: `${name}-id`, state: { ...inputs, stdout: "" } }),
    isPreview,
  );
  const scope = { prefix: "", nonce: "run", lastOutputs };
  const outputs = await convergeFleet({ ...readConfig(), scope }, FEATURES);
  await pulumi.runtime.disconnect();
  if (!isPreview) lastOutputs = { ...outputs };
  const specs = mockTasks.map(({ activate }) => activate.spec as ActivatePresent);
  const offers = specs.flatMap(({ node, release }) =>
    (release.services ?? []).flatMap(({ name, program: { unlessFault } }) =>
      unlessFault ? [{ at: `${node} ${name}`, ...unlessFault.environment }] : [],
    ),
  );
  return {
    offers,
    offered: offers.map(({ at }) => at),
    notices: (outputs.recap.notices ?? []).filter((one) => /fault|evaluation/.test(one)),
    codeFaults: outputs.codeFaults,
    releases: specs.map(({ digest }) => digest),
  };
}

/** Runs `up` twice, and expects the second run to want and to say the same, and to start no daemon. */
async function settle(...args: Parameters<typeof run>) {
  const first = await run(...args);
  expect(await run(...args)).toEqual(first);
  expect(mockFleet.started).toEqual([]);
  return first;
}

const withheldFor = (hosts: string): unknown =>
  expect.stringContaining(`evaluations is withheld: ${hosts} would evaluate the wrong file`);

it("gives only the leader's loop its variables, on request, and restarts no daemon", async () => {
  const off = { ringrift: { loop: false, evaluations: false } };
  expect((await run(SOUND, off)).offers).toEqual([]);
  const { offers, notices, codeFaults } = await run(SOUND);
  expect([mockFleet.started, notices, codeFaults]).toEqual([[], [], undefined]);
  expect(offers).toEqual([
    {
      at: "h1 team-own",
      RINGRIFT_LEADER_URL: "http://127.0.0.1:8770",
      RINGRIFT_WORK_QUEUE_DB: "/opt/ringrift-p2p/services/team-own/state/work_queue.db",
      RINGRIFT_WORK_QUEUE_HARD_LIMIT: "100000",
    },
  ]);
  expect((await run(SOUND, {}, "h2")).offered).toEqual(["h2 team-own"]);
});

it("names the faults of the commit that it has just deployed, and leaves them to the runner", async () => {
  await run(SOUND);
  const { notices, offered, codeFaults } = await settle(FAULTY);
  expect(notices).toEqual([
    `commit bbbbbbbbbbbb on h1, h2, h3 and 2 more has a known fault: ${WRONG_FILE}; see docs/troubleshoot/ringrift.md`,
    withheldFor("h1, h2, h3 and 2 more"),
  ]);
  expect(offered).toEqual(["h1 team-own"]);
  expect(codeFaults).toEqual([{ commit: FAULTY, faults: [WRONG_FILE], hosts: HOSTS }]);
});

it("is silent in the preview and the run that mend the fault", async () => {
  await run(FAULTY);
  expect((await run(SOUND, {}, "h1", true)).notices).toEqual([]);
  expect(await settle(SOUND)).toMatchObject({
    offered: ["h1 team-own"],
    notices: [],
    codeFaults: undefined,
  });
});

it.each(["no SSH", "training", "lock", "limit"] as const)(
  "withholds the variables while a worker keeps the old code: %s",
  async (cause) => {
    await run(FAULTY);
    if (cause !== "limit") mockFleet.faults.set("h5", cause);
    const policy = { maxUnreachable: 1, maxFailed: 1 };
    const held = await run(SOUND, { policy, ...(cause === "limit" && { limit: "h1,h2,h3,h4" }) });
    expect([held.offered, held.notices.at(-1)]).toEqual([[], withheldFor("h5")]);
    mockFleet.faults.clear();
    expect(await settle(SOUND)).toMatchObject({ offered: ["h1 team-own"], notices: [] });
  },
);

it.each([
  ["only the leader's checkout is mended", FAULTY, { h1: false }, "h2, h3, h4, h5"],
  ["a worker's checkout has the fault back", SOUND, { h4: true }, "h4"],
])("withholds them if %s", async (_, commit, edited, hosts) => {
  await run(commit);
  edits = edited;
  const { offered, notices } = await settle(commit);
  expect([offered, notices.at(-1)]).toEqual([[], withheldFor(hosts)]);
});

it("warns if a worker's local changes carry the fault into the new commit", async () => {
  await run(FAULTY);
  edits = { h5: true };
  expect((await run(SOUND)).notices.at(-1)).toContain("this run has left h5 with the fault");
  expect((await run(SOUND)).offered).toEqual([]);
});

it("follows the team's edits without p2p:source", async () => {
  edits = { h1: true };
  const faulty = await settle(null);
  expect(faulty.offered).toEqual([]);
  expect(faulty.notices).toEqual([
    expect.stringMatching(/^the code on h1 has a/),
    withheldFor("h1"),
  ]);
  edits = {};
  expect(await run(null)).toMatchObject({ offered: ["h1 team-own"], notices: [] });
  expect(mockFleet.started).toEqual([]);
});

it("says whose code it has not seen", async () => {
  mockFleet.faults.set("h5", "no SSH");
  expect((await run(SOUND)).notices).toEqual([expect.stringMatching(/assumes .* on h5$/)]);
});

it("warns of the user's own variables", async () => {
  const services = { own: { ...LOOP, env: { RINGRIFT_LEADER_URL: "http://127.0.0.1:8770" } } };
  const settings = { ringrift: false, services };
  expect((await run(SOUND, settings)).notices).toEqual([]);
  expect((await run(FAULTY, settings)).notices.at(-1)).toMatch(/^your RINGRIFT_LEADER_URL sends/);
  const shared = await run(SOUND, { env: { RINGRIFT_WORK_QUEUE_DB: "/srv/queue.db" } });
  expect(shared.notices).toEqual([expect.stringContaining("the loop and the daemon one file")]);
});

it("says so if no service runs the loop on the leader", async () => {
  const { offered, notices } = await run(SOUND, { services: { own: { ...LOOP, hosts: "h4" } } });
  expect([offered, notices]).toEqual([[], [expect.stringContaining("has no effect")]]);
});
