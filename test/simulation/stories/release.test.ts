/** Plays the story of payload/agent/release/README.md. The numbers are those of its steps. */

import { withoutWaiting } from "../stack";
import { ReleasingFleet } from "../walk/releases/fleet";
import { simulateDate } from "../walk/search";

withoutWaiting();
beforeEach(() => void simulateDate());
afterEach(() => void jest.useRealTimers());

it("A failed release leaves the way back intact", async () => {
  const fleet = new ReleasingFleet(["w1"]);
  const a = fleet.pinned;
  await fleet.deploy();
  const w1 = fleet.hosts.host("w1");
  const recorded = () => w1.active && w1.releases.facts(w1.active);

  // 1.
  const b = fleet.commit("good");
  await fleet.deploy();
  expect([fleet.commitOn("w1"), recorded()?.previous?.commit]).toEqual([b, a]);

  // 2.
  fleet.hosts.faults.set("w1", "training");
  const c = fleet.commit("crashing");
  await fleet.deploy();
  expect([w1.prepared?.source?.commit, fleet.commitOn("w1")]).toEqual([c, b]);

  // 3.
  fleet.hosts.faults.delete("w1");
  const { activations } = await fleet.deploy();
  expect(activations).toMatchObject([{ host: "w1", from: b, outcome: "rolled-back" }]);

  // 4.
  expect(fleet.commitOn("w1")).toBe(b);
  expect(recorded()).toMatchObject({ failed: [{ commit: c }], previous: { commit: a } });

  // 5.
  await fleet.rollBack(["w1"]);
  expect([fleet.commitOn("w1"), recorded()?.previous]).toEqual([a, null]);
  const second = await fleet.rollBack(["w1"]);
  expect(second.hosts).toMatchObject([{ host: "w1", outcome: "unchanged" }]);
  expect(fleet.commitOn("w1")).toBe(a);
});
