/** Checks what a rollback does after a rejected commit. */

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

  it("takes the last deploy back once a run has confirmed the old pin", async () => {
    await typeAll(world, deployOf(world, "crashing"), "rollback");
    expect(onVoter()).toBe(1);
  });
});
