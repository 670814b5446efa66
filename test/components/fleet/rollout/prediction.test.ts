/** The whole program on simulated hosts: each preview is compared with the `up` that follows it. */

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { stringify } from "yaml";
import { readConfig } from "../../../../components/fleet/resources/config";
import { convergeFleet } from "../../../../components/fleet/resources/converge";
import { type HostGoal } from "../../../../components/fleet/resources/goals";
import { renderText } from "../../../../components/fleet/report/text";
import { type Verdict } from "../../../../components/host/verdict";
import { FEATURES } from "../../../../components/program/features";
import { isSoak } from "../../../e2e/soak";
import { courseOf, Dice, plannedStarts } from "../../../prediction";
import { quietly, startStrictMocks } from "../../mocks";
import { FAULTS, SimulatedFleet } from "./simulatedFleet";

let mockFleet = new SimulatedFleet();

jest.mock("../../../../components/host/probe/probe", () => ({
  ...jest.requireActual<object>("../../../../components/host/probe/probe"),
  probeFleet: (targets: readonly { name: string }[]) =>
    Promise.resolve(new Map(targets.map(({ name }) => [name, mockFleet.probe(name)]))),
}));
jest.mock("../../../../components/fleet/resources/probe", () => ({
  ...jest.requireActual<object>("../../../../components/fleet/resources/probe"),
  probeHosts: (goals: readonly HostGoal[]) => {
    mockFleet.begin(goals);
    const probes = new Map(goals.map(({ name }) => [name, mockFleet.probe(name)]));
    return Promise.resolve({ goals, probes });
  },
}));
jest.mock("../../../../components/fleet/resources/stage", () => ({
  ...jest.requireActual<object>("../../../../components/fleet/resources/stage"),
  stageAll: (tasks: unknown) => Promise.resolve(tasks),
}));
jest.mock("../../../../components/host/runPhase", () => ({
  ...jest.requireActual<object>("../../../../components/host/runPhase"),
  runPhase: (_: unknown, phase: Verdict["phase"], input: string) =>
    Promise.resolve({ kind: "verdict", verdict: mockFleet.run(phase, input) }),
}));
// A rollout waits for voters by this clock; here every look at it takes ten minutes.
let now = 0;
beforeEach(() => {
  jest.spyOn(performance, "now").mockImplementation(() => (now += 600_000));
  jest.spyOn(console, "log").mockImplementation(() => undefined);
});

const FIRST_SEED = Number(process.env["SEED"] ?? 1);
const SEEDS = Number(process.env["CASES"] ?? (isSoak ? 300 : 4));
const STEPS = 4;
const HOSTS = ["h1", "h2", "h3", "h4", "h5"];

const folder = mkdtempSync(join(tmpdir(), "prediction-"));
afterAll(() => rmSync(folder, { recursive: true }));
quietly();

class Stack {
  leader = "h1";
  commit = 1;
  readonly retired = new Set<string>();
  settings: Record<string, unknown> = {};
  private outputs: object = {};

  constructor(public voters: readonly string[]) {
    mockFleet = new SimulatedFleet();
  }

  async run(kind: "preview" | "up") {
    this.configure();
    const registered = await startStrictMocks(
      (_type, name, inputs) => ({ id: `${name}-id`, state: { ...inputs, stdout: "" } }),
      kind === "preview",
    );
    const scope = { prefix: "", nonce: "run", lastOutputs: { ...this.outputs } };
    const outputs = await convergeFleet({ ...readConfig(), scope }, FEATURES);
    await pulumi.runtime.disconnect();
    if (kind === "up") this.outputs = outputs;
    const commands = registered.flatMap(({ name, inputs: { stdin } }) => {
      if (typeof stdin !== "string") return [];
      const { drift, waiting } = JSON.parse(stdin) as { drift?: object; waiting?: string };
      return [`${name}: ${waiting ?? (drift ? "runs" : "in order")}`];
    });
    return { recap: outputs.recap, commands: commands.sort() };
  }

  /** @returns the recap of the preview */
  async compare() {
    const preview = await this.run("preview");
    const up = await this.run("up");
    expect({
      ...courseOf(preview.recap),
      starts: plannedStarts(preview.recap),
      commands: preview.commands,
    }).toEqual({ ...courseOf(up.recap), starts: mockFleet.started.sort(), commands: up.commands });
    return preview.recap;
  }

  private configure(): void {
    const entry = (name: string, index: number) => ({
      ssh_host: `192.0.2.${index + 1}`,
      p2p_public_host: `198.51.100.${index + 1}`,
      ringrift_path: "/srv/r/ai-service",
      p2p_enabled: true,
      role: name === this.leader ? "coordinator" : "backbone",
      status: this.retired.has(name) ? "retired" : "ready",
    });
    const hosts = Object.fromEntries(HOSTS.map((name, index) => [name, entry(name, index)]));
    const inventory = join(folder, "hosts.yaml");
    writeFileSync(inventory, stringify({ p2p_voters: this.voters, hosts }));
    const commit = String(this.commit).padStart(40, "a");
    const all = { inventory, source: { repository: "file:///repo", commit }, ...this.settings };
    const text = (value: unknown) => (typeof value === "string" ? value : JSON.stringify(value));
    pulumi.runtime.setAllConfig(
      Object.fromEntries(Object.entries(all).map(([key, value]) => [`p2p:${key}`, text(value)])),
    );
  }
}

function disturb(stack: Stack, dice: Dice, step: number): void {
  mockFleet.faults.clear();
  for (const host of HOSTS) if (dice.chance(0.25)) mockFleet.faults.set(host, dice.pick(FAULTS));
  if (dice.chance(0.4)) stack.commit += 1;
  if (dice.chance(0.2)) stack.leader = dice.pick(stack.voters);
  if (dice.chance(0.25)) {
    const host = dice.pick(HOSTS.filter((one) => one !== stack.leader));
    const others = stack.voters.filter((one) => one !== host);
    stack.voters = stack.voters.includes(host) ? others : [...others, host];
  }
  stack.retired.clear();
  if (dice.chance(0.15)) stack.retired.add(dice.pick(HOSTS.filter((one) => one !== stack.leader)));
  const share = dice.pick([0, 1, "100%"]);
  stack.settings = {
    env: dice.chance(0.3) ? { STEP: step } : (stack.settings["env"] ?? {}),
    allowQuorumLoss: dice.chance(0.15),
    policy: { maxFailed: share, maxUnreachable: share },
    rollout: { drainSeconds: dice.pick([0, 1]), endJobs: dice.chance(0.15) },
    ...(dice.chance(0.15) ? { limit: `${dice.pick(HOSTS)},${dice.pick(HOSTS)}` } : {}),
  };
}

async function installed(voters: readonly string[]): Promise<Stack> {
  const stack = new Stack(voters);
  await stack.compare();
  expect(mockFleet.started).toEqual(HOSTS);
  return stack;
}

describe("a preview", () => {
  const seeds = Array.from({ length: SEEDS }, (_, index) => FIRST_SEED + index);

  it.each(seeds)("predicts its up after random faults and changes, seed %d", async (seed) => {
    const dice = new Dice(seed);
    const stack = await installed(HOSTS.slice(0, dice.pick([1, 2, 3, 3, 3, 5])));
    for (let step = 1; step <= STEPS; step++) {
      disturb(stack, dice, step);
      await stack.compare();
    }
  });

  it("is red for a change that would restart the only voter", async () => {
    const stack = await installed(["h1"]);
    stack.settings = { env: { THREADS: 2 } };
    expect(courseOf(await stack.compare())).toMatchObject({ light: "red", waiting: ["h1 held"] });
  });

  it("counts a voter that up would start, and not one that is off", async () => {
    const stack = await installed(["h1", "h2", "h3"]);
    mockFleet.faults.set("h2", "stopped").set("h3", "off");
    expect(renderText(await stack.compare(), 100)).toContain(
      "\nVoters: 3 declared, 3 effective, 2 alive, quorum 2, margin 0\n",
    );
  });

  it("defers the voters behind canaries whose training outlasts the wait", async () => {
    const stack = await installed(["h1", "h2", "h3"]);
    mockFleet.faults.set("h4", "training").set("h5", "training");
    stack.commit += 1;
    stack.settings = { rollout: { drainSeconds: 1 } };
    expect(courseOf(await stack.compare())).toMatchObject({
      light: "yellow",
      waiting: HOSTS.map((host) => `${host} deferred`),
    });
  });

  it.each([
    [["gone"], "no effective voter"],
    [["h1", "gone"], "no quorum: 1 of 2 votes"],
  ])("is yellow with the voters %j", async (voters, reason) => {
    expect(await new Stack(voters).compare()).toMatchObject({ light: "yellow", reasons: [reason] });
  });
});
