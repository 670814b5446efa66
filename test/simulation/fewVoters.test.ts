/** The step for a voter whose restart would cost the quorum. */

import { SimulatedStack, withoutWaiting } from "./stack";

withoutWaiting();

const NAMES = ["h1", "h2", "h3", "w1"];

async function addHost(voters: number, prepare?: (stack: SimulatedStack) => void) {
  const stack = new SimulatedStack(NAMES, NAMES.slice(0, voters));
  await stack.up();
  prepare?.(stack);
  stack.edit("w2", {});
  return { stack, ...(await stack.up()) };
}

it.each([1, 2])("blames no voter of %i that all run, and restarts the leader", async (voters) => {
  const { stack, recap, said } = await addHost(voters);
  expect(said).not.toContain("that is down");
  expect(recap.steps).toMatchObject([{ up: { variables: ["P2P_ALLOW_QUORUM_LOSS"] } }]);
  const limit = recap.steps?.[0]?.up?.limit.join() ?? "";
  await stack.up({ P2P_ALLOW_QUORUM_LOSS: "true", P2P_LIMIT: limit });
  expect(stack.hosts.started).toEqual(["h1"]);
  expect((await stack.up()).recap.light).toBe("green");
});

it("names the voter that is down, if there is one", async () => {
  const { said } = await addHost(3, ({ hosts }) => hosts.faults.set("h3", "off"));
  expect(said).toMatch(/Next:.*h3/);
  expect(said).not.toContain("no vote to spare");
});
