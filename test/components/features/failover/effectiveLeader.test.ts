import { parse } from "yaml";
import { withLeader } from "../../../../cli/leader/edit";
import { inventoryCopy } from "../../../../hosts/inventoryCopy";
import { FAILOVER, inventoryText, planned } from "./fleet";

const COORDINATOR = { role: "coordinator" };

describe("the leader after a failover from a to b", () => {
  it.each([
    ["is unchanged", {}, {}, "b", true],
    ["names a", { preferred_leader: "a" }, { b: COORDINATOR }, "b", true],
    ["no longer has a", { p2p_voters: ["b", "c", "w"] }, { a: null }, "b", true],
    [
      "names a, which is retired",
      { preferred_leader: "a" },
      { a: { status: "retired" }, c: COORDINATOR },
      "b",
      true,
    ],
    ["has a mistake in b's entry", {}, { b: { ssh_port: "x" } }, null, true],
    ["undoes an earlier failover", { undo_failover: "2025-01-01T00:00:00Z" }, {}, "b", true],
    ["agrees", { preferred_leader: "b" }, { b: COORDINATOR }, "b", false],
    ["chooses c", { preferred_leader: "c" }, { c: COORDINATOR }, "c", false],
    ["undoes it", { undo_failover: FAILOVER.at }, {}, "a", false],
  ])("if the inventory %s", (_, top, hosts, leader, isInForce) => {
    const { plan } = planned(inventoryText(top, hosts), FAILOVER);
    expect([plan.coordinator, plan.failover]).toEqual([leader, isInForce ? FAILOVER : undefined]);
  });

  it.each(["a", "b", "c"])("is %s once fleet leader has chosen it", (name) => {
    const text = inventoryText({ preferred_leader: "a", undo_failover: "2025-01-01T00:00:00Z" });
    const edited = withLeader(text, name, planned(text).fleet, FAILOVER);
    const { plan, findings } = planned(edited, FAILOVER);
    expect([plan.coordinator, plan.failover]).toEqual([name, undefined]);
    expect(findings.filter(({ path }) => path === "undo_failover")).toEqual([]);
  });

  it("gets the plan and the daemons' inventory of a move by hand", () => {
    const naming = (name: string) => ({ preferred_leader: name, elo_sync: { coordinator: name } });
    const [before, after] = [
      inventoryText(naming("a")),
      inventoryText(naming("b"), { b: COORDINATOR }),
    ];
    const [failedOver, byHand] = [planned(before, FAILOVER), planned(after)];
    expect(failedOver.plan).toEqual({ ...byHand.plan, failover: FAILOVER });
    expect(failedOver.findings.filter(({ code }) => code.includes("leader"))).toEqual([]);
    const options = { copy: "whole", isForwarded: true, hasTransfers: false } as const;
    expect(parse(inventoryCopy(before, failedOver.plan, options) ?? "")).toEqual(parse(after));
  });
});
