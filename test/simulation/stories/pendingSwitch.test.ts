/** Plays the story of components/features/busy/README.md. The numbers are those of its steps. */

import { withoutWaiting } from "../stack";
import { ReleasingFleet } from "../walk/releases/fleet";
import { simulateDate } from "../walk/search";

withoutWaiting();
beforeEach(() => void simulateDate());
afterEach(() => void jest.useRealTimers());

it("A busy worker switches after its job", async () => {
  const fleet = new ReleasingFleet();
  const { faults, withoutSsh } = fleet.hosts;
  const switchOn = (name: string) => fleet.hosts.host(name).pending.facts().pendingSwitch;

  // 1.
  const a = fleet.pinned;
  await fleet.deploy();
  faults.set("w1", "training").set("w2", "training");

  // 2.
  const b = fleet.commit("good");
  const { activations } = await fleet.deploy();
  expect(activations.filter(({ isSoaked }) => isSoaked)).toMatchObject([{ host: "w3" }]);
  expect(fleet.hostsOn(b)).toEqual([...fleet.voters, "w3"]);

  // 3.
  fleet.wait(60);
  expect(fleet.hostsOn(a)).toEqual(["w1", "w2"]);
  expect(fleet.drained).toEqual(["w1", "w2"]);
  for (const name of ["w1", "w2"])
    expect(switchOn(name)).toMatchObject({ commit: b, state: "job" });

  // 4.
  faults.delete("w1");
  fleet.wait(2);
  expect([fleet.commitOn("w1"), fleet.drained]).toEqual([b, ["w2"]]);

  // 5.
  withoutSsh.add("w2");
  const c = fleet.commit("good");
  await fleet.deploy();
  expect(fleet.hostsOn(c)).toEqual([...fleet.voters, "w1", "w3"]);

  // 6.
  faults.delete("w2");
  fleet.wait(2);
  expect(switchOn("w2")).toMatchObject({ commit: b, state: "leader-differs" });
  expect([fleet.commitOn("w2"), fleet.drained]).toEqual([a, []]);
});
