import {
  divisionOf,
  shardPlanOf,
  shardFaults,
  stacksOfHosts,
} from "../../../../components/fleet/run/shard/parts";
import { type FleetSettings } from "../../../../components/fleet/settings/fleetSettings";
import { type FleetPlan } from "../../../../hosts/plan/types";
import { planOf } from "../../host/plans";

const HOSTS = Array.from({ length: 300 }, (_, index) => `gpu-${index}`);

function fleet(names: readonly string[]): FleetPlan {
  const all = ["v1", "v2", ...names];
  return {
    hosts: new Map(all.map((name) => [name, planOf({ name, voter: /^v/.test(name) })])),
    voters: { declared: ["v1", "v2"], effective: ["v1"], rejected: [], quorum: 2, margin: -1 },
    relays: [],
    coordinator: "v1",
    entry: ["v1"],
    methods: ["direct"],
  };
}

type Stacks = NonNullable<FleetSettings["shard"]>["stacks"];

const settings = (stacks: Stacks, voters: string | null = null) => ({
  shard: { stacks, voters },
  monitoring: null,
  controller: undefined,
});
const place = (names: readonly string[], stacks: Stacks) =>
  stacksOfHosts(fleet(names), settings(stacks), "prod");
const THREE = { prod: [], "prod-2": [], "prod-3": [] };

/** Hosts that moved to another stack. */
const moved = (before: ReadonlyMap<string, string>, after: ReadonlyMap<string, string>) =>
  [...before].filter(([host, stack]) => after.has(host) && after.get(host) !== stack);

describe("stacksOfHosts", () => {
  it("assigns every host to one stack, in about equal shares", () => {
    const stacks = [...place(HOSTS, THREE).values()];
    expect(stacks).toHaveLength(302);
    for (const name of Object.keys(THREE)) {
      const share = stacks.filter((one) => one === name).length;
      expect(share).toBeGreaterThan(70);
      expect(share).toBeLessThan(130);
    }
  });

  it("moves no host when others are added or removed", () => {
    const before = place(HOSTS, THREE);
    expect(moved(before, place([...HOSTS.slice(100), "new-1", "new-2"], THREE))).toEqual([]);
  });

  it("moves hosts only to a new stack, or from a removed one", () => {
    const three = place(HOSTS, THREE);
    const four = place(HOSTS, { ...THREE, "prod-4": [] });
    const toNew = moved(three, four);
    expect(toNew.length).toBeGreaterThan(40);
    expect(toNew.filter(([host]) => four.get(host) !== "prod-4")).toEqual([]);
    expect(moved(four, three).filter(([, stack]) => stack !== "prod-4")).toEqual([]);
  });

  it("assigns hosts by a stack's patterns; of several stacks the alphabetically first one wins", () => {
    const stacks = { b: ["gpu-1*"], a: ["gpu-12"], c: [] };
    const placed = place(["gpu-1", "gpu-12", "gpu-2"], stacks);
    expect(Object.fromEntries(placed)).toEqual({
      v1: "prod",
      v2: "prod",
      "gpu-1": "b",
      "gpu-12": "a",
      "gpu-2": "c",
    });
  });

  it("keeps all declared voters, monitors and the controller in the voters' stack, and also other hosts when every stack has patterns", () => {
    const one = settings({ far: ["*-1", "v?", "gpu-2"] });
    const monitoring = { hosts: ["gpu-2"] } as never;
    const placed = stacksOfHosts(
      fleet(["gpu-1", "box-1", "gpu-2", "gpu-3"]),
      { ...one, monitoring, controller: "box-1" },
      "prod",
    );
    expect([...placed].filter(([, stack]) => stack === "far")).toEqual([["gpu-1", "far"]]);
  });
});

describe("shardPlanOf", () => {
  it("returns the whole plan without the setting", () => {
    const plan = fleet(HOSTS);
    expect(shardPlanOf(plan, { ...settings({}), shard: null }, "prod")).toBe(plan);
  });

  it("covers every host once, whichever stack asks", () => {
    const plan = fleet(HOSTS);
    const parts = Object.keys(THREE).map((stack) =>
      shardPlanOf(plan, settings(THREE, stack === "prod" ? null : "prod"), stack),
    );
    const names = parts.flatMap(({ hosts }) => [...hosts.keys()]);
    expect(names.sort()).toEqual([...plan.hosts.keys()].sort());
    expect(parts.map(({ hosts }) => hosts.has("v1"))).toEqual([true, false, false]);
    expect(parts[1]?.voters).toBe(plan.voters);
  });
});

describe("the report on a division", () => {
  it("counts every stack's hosts, also of a stack without any", () => {
    const { shardPlan, ...told } = divisionOf(
      fleet(["gpu-1"]),
      settings({ a: ["gpu-*"], b: ["x"] }),
      "prod",
    );
    expect(told).toEqual({ stack: "prod", voters: "prod", stacks: { a: 1, b: 0, prod: 2 } });
    expect([...shardPlan.hosts.keys()]).toEqual(["v1", "v2"]);
  });

  it("names patterns that match no host, and a stack that is not in the table", () => {
    const plan = fleet(["gpu-1"]);
    expect(shardFaults(plan, settings({ a: ["gpu-*", "gqu-*"] }), "prod")).toEqual([
      'p2p:shard.stacks.a: "gqu-*" matches no host',
    ]);
    expect(shardFaults(plan, settings({ a: ["gpu-*"] }, "prod"), "aa")).toEqual([
      "p2p:shard: no host belongs to the stack aa",
    ]);
  });
});
