/** Checks that one finding has one step, what a canary that was down proves, and how `--wait-for-jobs` ends. */

import "./standIns";
import { withoutWaiting } from "../stack";
import { simulateDate } from "../walk/search";
import { deployOf, typeAll } from "./scenarios/parts";
import { merge } from "./scenarios/starts";
import { firstStep } from "./screen";
import { SimulatedWorld } from "./world";

withoutWaiting();

let world: SimulatedWorld;

beforeEach(async () => {
  simulateDate();
  world = new SimulatedWorld({ title: "" });
  await world.operator.install();
});
afterEach(() => {
  world.project.remove();
  jest.useRealTimers();
});

const onNewCode = (): string[] => world.fleet.hostsOn(world.fleet.commits.head);

it.each([
  ["timed-out", "sync vast"],
  ["host-key-changed", "trust --replace w1"],
  ["login-refused", "ssh w1"],
] as const)("gives a rental with the fault %s one step in every command", async (kind, command) => {
  world.fleet.edit("w1", { provider: "vast" });
  await typeAll(world, "up", "install h1");
  world.suffer({
    on: ["w1"],
    probe: { class: "unreachable", kind, reason: kind, milliseconds: 1 },
  });
  const steps = new Set<string>();
  for (const line of ["up", "status", "why w1", "restart w1", "rollback w1"]) {
    const { text } = await world.type(line.split(" "));
    steps.add(firstStep(text)?.text.replace(" --stack test", "") ?? line);
  }
  expect([...steps]).toEqual([expect.stringMatching(`: npx fleet ${command}$`)]);
});

describe("a canary that was down", () => {
  it("keeps code that asks for no work to itself, until a working host rejects that", async () => {
    const { fleet } = world;
    fleet.hosts.faults.set("w1", "stopped");
    await merge(world, "idle");
    await typeAll(world, "up");
    expect([onNewCode(), fleet.hosts.host("w1").answers]).toEqual([["w1"], true]);
    expect(["w2", "w3"].map((name) => fleet.awaitedOn(name))).toEqual([undefined, undefined]);
    world.rest("w2");
    expect((await world.type(["up"])).text).toMatch(/failed on w2/);
    expect(onNewCode()).toEqual(["w1"]);
  });

  it("proves nothing in a run that is limited to it", async () => {
    await merge(world, "idle");
    world.fleet.hosts.faults.set("h2", "stopped");
    await typeAll(world, "up --limit h2", "up");
    expect(onNewCode()).toEqual(["h2"]);
  });

  it("proves code with which it asks for work", async () => {
    world.fleet.hosts.faults.set("w1", "stopped");
    await merge(world);
    expect(onNewCode()).toEqual(["h2", "h3", "w1"]);
  });

  it.each([
    ["the leader is down", ["h1", "w1"]],
    ["no working host is left", ["h2", "h3", "w1", "w2", "w3"]],
  ])("proves the code of a deploy by its health if %s", async (_, down) => {
    for (const name of down) world.fleet.hosts.faults.set(name, "stopped");
    // While nobody leads, a plain `up` begins no trial.
    await typeAll(world, deployOf(world, "idle"));
    expect(world.fleet.awaitedOn("w2") ?? world.fleet.commitOn("w2")).toBe(world.pinned);
    expect(world.fleet.outputs.verdicts?.code).toContainEqual(
      expect.objectContaining({ commit: world.pinned, state: "proven" }),
    );
  });
});

describe("fleet restart --wait-for-jobs", () => {
  const restartAll = () => world.type(["restart", "w*", "--wait-for-jobs"]);
  /** Lets something happen at the command's first pause. */
  function duringWait(happen: () => void): void {
    const { fleet } = world;
    const pause = fleet.pause.bind(fleet);
    fleet.pause = (milliseconds) => {
      if (milliseconds < 1000) return;
      expect(fleet.drained).toContain("w1");
      fleet.pause = pause;
      happen();
    };
  }

  it("restarts each host after its job, and lets it work again", async () => {
    const restarted = world.fleet.workers.map((name) => world.restartOf(name));
    expect((await restartAll()).code).toBe(0);
    expect([restarted.map((has) => has()), world.takeHarms(), world.fleet.drained]).toEqual([
      [true, true, true],
      [],
      [],
    ]);
  });

  it("restarts no other host after a failure, and releases all", async () => {
    const restarted = ["w2", "w3"].map((name) => world.restartOf(name));
    duringWait(() => world.fleet.breakHost("w1"));
    const { code, text } = await restartAll();
    expect([code, restarted.map((has) => has()), world.fleet.drained]).toEqual([
      1,
      [false, false],
      [],
    ]);
    expect(firstStep(text)?.text).toMatch(/w1/);
  });

  it("releases all hosts after Ctrl-C", async () => {
    duringWait(() => process.listeners("SIGINT").at(-1)?.("SIGINT"));
    expect([(await restartAll()).code, world.fleet.drained]).toEqual([130, []]);
  });
});

it("ends a collection with a step", async () => {
  world.rest("w1");
  const { text } = await world.type(["drain", "w1", "--collect"]);
  expect(text).toMatch(/Next:[^]*npx fleet drain w1 --end/);
});
