/** Plays a variant of three stories, which a reader of the story should be able to predict. */

import { withoutWaiting } from "../stack";
import { ReleasingFleet } from "../walk/releases/fleet";
import { simulateDate } from "../walk/search";

withoutWaiting();
beforeEach(() => void simulateDate());
afterEach(() => void jest.useRealTimers());

async function withThreeVoters(): Promise<ReleasingFleet> {
  const fleet = new ReleasingFleet();
  for (const name of fleet.voters.slice(3)) delete fleet.entries[name];
  fleet.voters = ["h1", "h2", "h3"];
  await fleet.deploy();
  return fleet;
}

it("takes a commit back from all hosts that first went to one worker alone", async () => {
  const fleet = await withThreeVoters();
  const b = fleet.commit("good");
  await fleet.deploy();
  fleet.commit("good");
  await fleet.deploy({ limit: "w1" });
  await fleet.deploy();
  await fleet.rollBack();
  expect(fleet.hostsOn(b)).toEqual(fleet.names);
});

it("restarts the voters, the leader last, if only a worker trains", async () => {
  const fleet = await withThreeVoters();
  const a = fleet.pinned;
  fleet.commit("good");
  fleet.hosts.faults.set("w1", "training");
  const { activations } = await fleet.deploy();
  const restarted = activations.filter(({ outcome }) => outcome !== "deferred");
  // After the canary, the other worker restarts beside the voters.
  const order = restarted.map(({ host }) => host).filter((host) => host !== "w3");
  expect(order).toEqual(["w2", "h2", "h3", "h1"]);
  expect(fleet.hostsOn(a)).toEqual(["w1"]);
});

it("switches a busy worker straight to the later of two commits", async () => {
  const fleet = new ReleasingFleet();
  const a = fleet.pinned;
  await fleet.deploy();
  fleet.hosts.faults.set("w2", "training");
  fleet.commit("good");
  await fleet.deploy();
  const c = fleet.commit("good");
  await fleet.deploy();
  expect(fleet.commitOn("w2")).toBe(a);
  fleet.hosts.faults.delete("w2");
  fleet.wait(2);
  expect(fleet.commitOn("w2")).toBe(c);
});
