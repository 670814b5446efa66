/** One worker's word about a node that cannot be probed moves no leader. */

import { type Facts } from "../../../components/host/facts";
import { leads } from "../../../lab/simulation/host";
import { SimulatedStack, withoutWaiting } from "../stack";

withoutWaiting();

const MAC = { p2p_managed: false, supervisor: "launchd" };

async function threeVoters() {
  const stack = new SimulatedStack(["h1", "h2", "h3", "w4"]);
  await stack.up();
  return stack;
}

it.each([
  ["w4", true],
  ["h2", false],
])("after %s has seen the new leader's folder on a Mac, h1 leads: %s", async (witness, stays) => {
  const stack = await threeVoters();
  stack.edit("h5", MAC);
  stack.leader = "h5";
  const folder = (await stack.up()).outputs.hosts["h5"]?.folder?.digest;
  const h5 = { active: "direct", up: ["direct"], down: {}, daemon: "up", folder };
  stack.hosts.moreFacts = (name, { paths }) =>
    name === witness && paths ? { paths: { ...paths, watched: { h5 } } } : {};
  await stack.up();
  expect(leads(stack.hosts.host("h1"))).toBe(stays);
});

it("keeps the old leader if only a worker follows the new one, which is off", async () => {
  const stack = await threeVoters();
  stack.leader = "h2";
  stack.hosts.faults.set("h2", "off");
  stack.hosts.moreFacts = (name, { health, status }) =>
    name === "w4"
      ? ({
          health: { ...health, leaderId: "h2" },
          status: { ...status, heard: { h2: 1 } },
        } as Partial<Facts>)
      : {};
  await stack.up({ P2P_ALLOW_QUORUM_LOSS: "true" });
  expect(leads(stack.hosts.host("h1"))).toBe(true);
});
