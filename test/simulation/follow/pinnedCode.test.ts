/** What the screens advise while this checkout pins another commit than the voters run. */

import "./standIns";
import { withoutWaiting } from "../stack";
import { simulateDate } from "../walk/search";
import { deployed, deployedToAll, deployOf, pinned, typeAll } from "./scenarios/parts";
import { SimulatedWorld } from "./world";

withoutWaiting();

let world: SimulatedWorld;

async function screenOf(line: string): Promise<string> {
  return (await world.type(line.split(" "))).text.replace(/\s+/g, " ");
}

beforeEach(async () => {
  simulateDate();
  world = new SimulatedWorld({ title: "" });
  await world.operator.install();
});
afterEach(() => {
  world.project.remove();
  jest.useRealTimers();
});

it("does not give a voter an untried commit in order to mend it", async () => {
  await typeAll(world, pinned(world, "good"));
  world.suffer({ on: ["h2"], facts: () => ({ lacksDataGuard: true }) });
  for (const line of ["why h2", "status"]) {
    const commands = (await screenOf(line)).match(/npx fleet \S+ \S+ \S+/g);
    expect(new Set(commands)).toEqual(
      new Set([`npx fleet deploy ${world.pinned} --wait-for-canary`]),
    );
    expect(await screenOf(line)).toMatch(/also ships commit 2aaaaaa .* only if you want that/);
  }
});

it("asks for a pull before the deploy of a commit that the fleet has skipped", async () => {
  await typeAll(world, pinned(world, "good"));
  const { pin } = world.project;
  await deployed(world);
  world.project.pin = pin;
  const screen = await screenOf("status");
  expect(screen).toMatch(/Next: 1\. Pull first, .* If it still pins 2aaaaaa, deploy that/);
  expect(screen).toContain("w1, w2: each switches to 3aaaaaa by itself");
});

it("asks for a pull before a checkout with a withdrawn commit deploys", async () => {
  await deployedToAll(world);
  const { pin } = world.project;
  await typeAll(world, "rollback --write", "install h1 --rollback");
  await deployed(world);
  world.project.pin = pin;
  expect(await screenOf("status")).toMatch(
    /Next: 1\. Pull first, .* If it still pins 2aaaaaa, pin 3aaaaaa/,
  );
});

it("names the stack once in a deploy that includes the Mac", async () => {
  world.rest("w3");
  const screen = await screenOf(deployOf(world));
  expect(screen).toContain("npx fleet install h1");
  expect(screen.match(/stack: test/g)).toHaveLength(1);
});
