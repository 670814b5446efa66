import { recapOf, screensOf } from "../components/fleet/plan/screens";
import { SimulatedStack, sourceAt, withoutWaiting } from "./stack";

const LOOP = { command: "python scripts/loop.py", hosts: "w1", memory: "8G" };
let stack: SimulatedStack;
const planned = async () => screensOf(await recapOf(stack, "preview")).comment;

withoutWaiting();
beforeEach(async () => {
  stack = new SimulatedStack(["h1", "w1"], ["h1"]);
  stack.settings = {
    source: sourceAt(1),
    services: { loop: LOOP },
    rollout: { drainSeconds: 60 },
    clusterToken: "a".repeat(32),
  };
  await stack.up();
});

it("plans the restart of a service whose unit alone changes", async () => {
  stack.settings["services"] = { loop: { ...LOOP, memory: "16G" } };
  const plan = await planned();
  expect(plan).toContain("Restarts:\n  w1: restart the service loop\n");
  expect(plan).toMatch(/loop file: new content\s+-MemoryMax=8G\s+\+MemoryMax=16G/);
  const { said } = await stack.up();
  expect(said).toMatch(/services.* updated/);
  expect(said).not.toContain("repaired");
});

it("plans the removal of a retired host that trains", async () => {
  stack.hosts.faults.set("w1", "training");
  stack.edit("w1", { status: "retired" });
  const plan = await planned();
  expect(plan).toMatch(
    /Cannot be undone:\s+w1:\s+leaves the fleet.*, if its training ends in time/,
  );
  expect(plan).toContain("1 host to leave");
});

it("plans the removal of a service from a host that trains", async () => {
  stack.hosts.faults.set("w1", "training");
  Object.assign(stack.settings, { services: {}, env: { A: "1" } });
  expect(await planned()).toContain("p2p:services.loop: removed, once its job has ended");
});

it("calls a changed secret no loss", async () => {
  stack.settings["clusterToken"] = "b".repeat(32);
  const plan = await planned();
  expect(plan).toContain("2 hosts to change");
  expect(plan).not.toContain("Cannot be undone");
});

it("says that its colour is the one after up", async () => {
  stack.hosts.faults.set("w1", "stopped");
  expect(await planned()).toContain("Expected after up:\nFleet: green");
});

it("remembers the release of a host that does not answer", async () => {
  const release = stack.hosts.host("w1").active?.digest;
  stack.hosts.faults.set("w1", "off");
  expect((await stack.up()).outputs.hosts["w1"]).toMatchObject({ state: "unreachable", release });
});
