/** Checks that no printed step and no restart gets around a hold that concerns the leader. */

import "./standIns";
import { withoutWaiting } from "../stack";
import { simulateDate } from "../walk/search";
import { typeAll } from "./scenarios/parts";
import { SimulatedWorld } from "./world";

withoutWaiting();

let world: SimulatedWorld;

async function begin(leader?: "h2"): Promise<void> {
  simulateDate();
  world = new SimulatedWorld({ title: "", leader });
  await world.operator.install();
}

afterEach(() => {
  world.project.remove();
  jest.useRealTimers();
});

it.each([
  ["the Mac", undefined],
  ["a Linux voter", "h2"],
] as const)("restarts no successor that lacks the data of %s", async (_, leader) => {
  await begin(leader);
  const { fleet } = world;
  fleet.hosts.handlers.push((__, { command }) =>
    command.includes(" prefetch ") ? JSON.stringify({ obstacle: "no room" }) : undefined,
  );
  fleet.leader = "h3";
  const isRestarted = world.restartOf("h3");
  const held = (await world.type(["up"])).text;
  expect(held).not.toMatch(/fleet restart/);
  expect((await world.type(["status"])).text).not.toMatch(/fleet restart.*h3/);
  const { text } = await world.type(["restart", "h3"]);
  expect(isRestarted()).toBe(false);
  expect(text).toMatch(/Next:\s+1\. To finish the move[^]*npx fleet up/);

  await typeAll(world, /npx fleet (up .*--leave-data)/.exec(held)?.[1] ?? "");
  expect(fleet.outputs.recap?.leader?.leaders).toContain("h3");
  expect((await world.type(["restart", "h3"])).code).toBe(0);
});

it("makes no folder from an entry of the Mac in which a key has been misspelt", async () => {
  await begin();
  const { fleet } = world;
  const folder = () => fleet.outputs.hosts?.["h1"]?.folder?.digest;
  fleet.edit("h1", { p2p_env: { A: "1" } });
  await typeAll(world, "up", "install h1");
  const installed = folder();
  fleet.edit("h1", { p2p_env: undefined, p2p_evn: { A: "1" } });
  const { code, text } = await world.type(["up"]);
  expect([code, folder()]).toEqual([1, installed]);
  expect(text).toMatch(/hosts\.h1\.p2p_evn.*Did you mean/);
  fleet.edit("h1", { p2p_evn: undefined });
  expect((await world.type(["up"])).text).toContain("npx fleet install h1");
});
