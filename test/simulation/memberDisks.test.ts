/** A self-managed node is not probed, so only the other daemons know how full its disk is. */

import { SimulatedStack, withoutWaiting } from "./stack";

withoutWaiting();

it("asks the hosts about a self-managed node's disk, and about no other", async () => {
  const stack = new SimulatedStack(["h1", "w2", "w3"], ["h1"]);
  await stack.up();
  stack.edit("w3", { p2p_managed: false });
  stack.hosts.faults.set("w3", "full disk");
  const reported = new Set<string>();
  stack.hosts.moreFacts = (_, { status }) => {
    for (const name of Object.keys(status?.disks ?? {})) reported.add(name);
    return {};
  };
  expect((await stack.up()).said).toMatch(/the disk of its checkout has less than/);
  expect([...reported]).toEqual(["w3"]);
});
