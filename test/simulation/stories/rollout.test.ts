/** Plays the story of components/fleet/rollout/README.md. The numbers are those of its steps. */

import { withoutWaiting } from "../stack";
import { ReleasingFleet } from "../walk/releases/fleet";

withoutWaiting();

it("A bad commit, then a good one", async () => {
  const fleet = new ReleasingFleet();
  for (const name of fleet.voters.slice(3)) delete fleet.entries[name];
  fleet.voters = ["h1", "h2", "h3"];
  const a = fleet.pinned;
  await fleet.deploy();
  const up = async () => {
    const { activations, recap, lines } = await fleet.deploy();
    const restarted = activations.filter(({ outcome }) => outcome !== "deferred");
    return {
      canaries: restarted.filter(({ isSoaked }) => isSoaked).map(({ host }) => host),
      restarted: restarted.map(({ host }) => host),
      light: recap?.light,
      verdict: fleet.outputs.verdicts?.code.find(({ commit }) => commit === fleet.pinned)?.state,
      said: lines.join(" "),
    };
  };

  // 1.
  fleet.commit("idle");
  expect(await up()).toMatchObject({ restarted: ["w1"], verdict: "rejected", light: "red" });
  expect(fleet.hostsOn(a)).toEqual(fleet.names);
  expect(fleet.states()).toMatchObject({ h1: "held", h2: "held", w2: "held", w3: "held" });

  // 2.
  expect(await up()).toMatchObject({ canaries: ["w2"], restarted: ["w2"], verdict: "rejected" });
  expect(fleet.hostsOn(a)).toEqual(fleet.names);

  // 3.
  const c = fleet.commit("good");
  fleet.hosts.faults.set("w1", "training").set("h3", "off");
  const third = await up();
  expect(third).toMatchObject({ canaries: ["w2"], verdict: "proven" });

  // 4.
  expect(fleet.hostsOn(c)).toEqual(["w2", "w3"]);
  expect(fleet.states()["w1"]).toBe("deferred");

  // 5.
  expect(fleet.states()).toMatchObject({ h1: "held", h2: "held" });
  expect(third.said).toContain("would leave 1 of 2 votes");

  // 6.
  fleet.hosts.faults.clear();
  const last = await up();
  expect(last).toMatchObject({ canaries: [], light: "green" });
  expect(last.restarted).toEqual(["w1", "h2", "h3", "h1"]);
  expect(fleet.hostsOn(c)).toEqual(fleet.names);
});
