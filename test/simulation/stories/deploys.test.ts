/** Plays the story of components/fleet/deploys/README.md. The numbers are those of its steps. */

import { withoutWaiting } from "../stack";
import { ReleasingFleet } from "../walk/releases/fleet";

withoutWaiting();

it("Two deploys are taken back", async () => {
  const fleet = new ReleasingFleet(["w1", "w2"]);
  for (const name of fleet.voters.slice(3)) delete fleet.entries[name];
  fleet.voters = ["h1", "h2", "h3"];
  const a = fleet.pinned;
  await fleet.deploy();
  const recordsOn = (name: string) =>
    fleet.hosts
      .host(name)
      .releases.deploys.map(({ action, from, to }) => [action, from.commit, to.commit]);

  // 1.
  const b = fleet.commit("good");
  await fleet.deploy();
  for (const name of fleet.names) expect(recordsOn(name)).toEqual([["up", a, b]]);

  // 2.
  const c = fleet.commit("good");
  await fleet.deploy({ limit: "w1" });
  expect(recordsOn("w1").at(-1)).toEqual(["up", b, c]);
  expect(recordsOn("h2")).toEqual([["up", a, b]]);

  // 3.
  await fleet.rollBack();
  expect(fleet.hostsOn(b)).toEqual(fleet.names);

  // 4.
  const d = fleet.commit("good");
  fleet.hosts.withoutSsh.add("w2");
  await fleet.deploy();
  expect(fleet.hostsOn(b)).toEqual(["w2"]);
  const records = recordsOn("h2");
  expect(records.at(-1)).toEqual(["up", b, d]);

  // 5.
  fleet.hosts.withoutSsh.clear();
  await fleet.deploy();
  expect(fleet.hostsOn(d)).toEqual(fleet.names);
  expect(recordsOn("h2")).toEqual(records);

  // 6.
  await fleet.rollBack();
  expect(fleet.hostsOn(b)).toEqual(fleet.names);
  expect(recordsOn("h2")).toEqual([...records, ["rollback", d, b]]);

  // 7.
  await fleet.rollBack();
  expect(fleet.hostsOn(b)).toEqual(fleet.names);
  expect(recordsOn("h2")).toEqual([...records, ["rollback", d, b]]);
});
