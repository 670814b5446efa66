import { sharedCheckouts } from "../../../../components/fleet/membership/machines";
import { onOwnMachines } from "../../../../components/fleet/membership/tasks";
import { type Task } from "../../../../components/fleet/run/task";
import { type Facts } from "../../../../components/host/facts";
import { type FleetPlan } from "../../../../hosts/plan/types";

type Entry = [name: string, state: "present" | "absent", machine: string, ...nodes: string[]];

/** What becomes of each entry. */
function decide(...entries: Entry[]): string[] {
  const tasks = entries.map(([name, state, machine, ...nodes]) => {
    const step = { spec: { state }, decision: { kind: "needed" } };
    return { name, prepare: step, activate: step, facts: { installation: { machine, nodes } } };
  });
  const hosts = new Map(
    entries.map(([name, state]) => [name, { action: state === "present" ? "deploy" : "skip" }]),
  );
  return onOwnMachines(tasks as unknown as Task[], { hosts } as unknown as FleetPlan).map(
    ({ activate: { decision }, skipped, formerName }) => {
      if (decision.kind === "waiting") return decision.why;
      return [decision.kind, skipped ?? formerName].filter(Boolean).join(": ");
    },
  );
}

describe("entries and machines", () => {
  const KEPT = "in-order: its machine is new now, and is kept: delete this entry";

  it("removes nothing for the old name of a renamed host", () => {
    const after = decide(["old", "absent", "m", "new"], ["new", "present", "m", "new"]);
    expect(after).toEqual([KEPT, "needed"]);
    const before = decide(["old", "absent", "m", "old"], ["new", "present", "m", "old"]);
    expect(before).toEqual([KEPT, "needed: old"]);
  });

  it("removes an installation once, under its own name", () => {
    const both = decide(["old", "absent", "m", "new"], ["new", "absent", "m", "new"]);
    expect(both).toEqual([KEPT, "needed"]);
    expect(decide(["old", "absent", "m", "new"])[0]).toMatch(/^held: .* belongs to new/);
    expect(decide(["new", "absent", "m", "old", "new"])).toEqual(["needed"]);
    expect(decide(["copy", "absent", "m"])).toEqual(["needed"]);
  });

  it("holds a second entry for a node's machine", () => {
    expect(decide(["a", "present", "m", "b"], ["b", "present", "m", "b"])).toEqual([
      "held: it is the same machine as b: delete one of the entries",
      "needed",
    ]);
  });

  it("does not take a copy of a deployed host for a rename", () => {
    const copied = decide(["a", "present", "m", "a"], ["b", "present", "n", "a"]);
    expect(copied).toEqual(["needed", "needed"]);
  });
});

it.each<[string, [string, boolean], [string, boolean], boolean]>([
  ["one network volume", ["export", true], ["export", true], true],
  ["one folder of the containers' host", ["disk", false], ["disk", false], true],
  ["a file server and its client", ["disk", false], ["export", true], true],
  ["copies of an image", ["disk", false], ["other", false], false],
  ["clones of a volume", ["export", true], ["clone", true], false],
])("tells whether hosts share a checkout: %s", (_, a, b, isShared) => {
  const seen = Object.entries({ a, b }).map(([machine, [disk, isRemote]]) => {
    const installation = { nodes: [], machine, checkout: { folder: "f", disk, isRemote } };
    return [machine, { installation } as unknown as Facts] as const;
  });
  expect(sharedCheckouts(new Map(seen))).toEqual(isShared ? [["a", "b"]] : []);
});
