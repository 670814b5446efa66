/** Checks what a rollback does after a rejected commit, and what a run advises when the Mac is down. */

import "./standIns";
import { withoutWaiting } from "../stack";
import { simulateDate } from "../walk/search";
import { deployedToAll, deployOf, pinned, typeAll } from "./scenarios/parts";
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

describe("a rollback after a canary has rejected a commit", () => {
  const onVoter = () => parseInt(world.fleet.commitOn("h2") ?? "");

  beforeEach(async () => {
    await deployedToAll(world);
    world.rest("w3");
  });

  it("asks which deploy is meant in a checkout that has not pulled the merge", async () => {
    const { pin } = world.project;
    await typeAll(world, pinned(world, "crashing"));
    world.project.pin = pin;
    const { code, text } = await world.type(["rollback"]);
    expect([code, onVoter()]).toEqual([2, 2]);
    expect(text).toMatch(/a canary has rejected[^]*pull/);

    world.project.hasBackend = false;
    expect([(await world.type(["rollback"])).code, onVoter()]).toEqual([2, 2]);
    await typeAll(world, /npx fleet (rollback .*)/.exec(text)?.[1] ?? "");
    expect(onVoter()).toBe(1);
  });

  it("still asks after a run on one voter, which has no canary", async () => {
    const { pin } = world.project;
    await typeAll(world, pinned(world, "crashing"), "up --yes --limit h2");
    world.project.pin = pin;
    expect([(await world.type(["rollback"])).code, onVoter()]).toEqual([2, 2]);
  });

  it("takes the last deploy back once a run has confirmed the old pin", async () => {
    await typeAll(world, deployOf(world, "crashing"), "rollback");
    expect(onVoter()).toBe(1);
  });
});

it("offers a successor for a Mac that is off, and a restart for one that answers", async () => {
  const { faults } = world.fleet.hosts;
  faults.set("h1", "stopped");
  expect((await world.type(["up"])).text).toMatch(/Next:[^]*npx fleet restart .*h1/);

  faults.set("h1", "off");
  const { text } = await world.type(["up"]);
  expect(text).not.toContain("fleet restart");
  await typeAll(world, /npx fleet (leader .*h2 --write)/.exec(text)?.[1] ?? "");
  world.fleet.leader = "h2";
  await typeAll(world, "up");
  expect(world.fleet.outputs.recap?.leader?.leaders).toEqual(["h2"]);
});
