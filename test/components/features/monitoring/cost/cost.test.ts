import {
  fleetCost,
  type SeenHost,
  unusedKindOf,
} from "../../../../../components/features/monitoring/cost/cost";
import { describeCost } from "../../../../../components/features/monitoring/cost/text";
import { loadInventory } from "../../../../../hosts/inventory";

type Seen = Omit<SeenHost, "host">;
const healthy = (idle: boolean, excused: "drained" | "coordinator" | "disabled" | null = null) =>
  ({ state: "HEALTHY", work: { idle, excused } }) as const;

/** @param hosts name to its inventory keys, and to what status saw if it is deployed */
function costOf(hosts: Record<string, [object, Seen?]>) {
  const entries = Object.entries(hosts);
  const bodies = entries.map(([name, [keys]], index) => [
    name,
    { ssh_host: `192.0.2.${index + 1}`, ...keys },
  ]);
  const text = JSON.stringify({ hosts: Object.fromEntries(bodies) as object });
  const { plan, fleet } = loadInventory(text, "hosts.yaml");
  if (!plan || !fleet) throw new Error("no plan");
  const seen = entries.flatMap(([host, [, status]]) => (status ? [{ host, ...status }] : []));
  return fleetCost(seen, plan, fleet);
}

describe("the fleet's cost", () => {
  it("is summed by provider and currency, with what buys no work", () => {
    const cost = costOf({
      "hetzner-1": [{ cost_per_hour: "0.05 EUR" }, healthy(true, "coordinator")],
      "lambda-1": [{ cost_per_hour: 1.5 }, { state: "UNREACHABLE" }],
      "nebius-1": [{}, { state: "CRASHED" }],
      "vast-1": [{ cost_per_hour: 0.1 }, healthy(false)],
      "vast-2": [{ cost_per_hour: 0.2 }, healthy(true)],
      "vast-3": [{}, healthy(true)],
      "vast-4": [{ cost_per_hour: 0.5, p2p_enabled: false }],
      "local-1": [{}, healthy(true)],
    });
    expect(cost.total.perDay).toEqual({ USD: 55.2, EUR: 1.2 });
    expect(cost.unused.broken).toEqual({ perDay: {}, hosts: ["nebius-1"], unknown: ["nebius-1"] });
    expect(describeCost(cost)).toEqual([
      "at least $55.20 + €1.20 a day for 7 hosts",
      "hetzner       €1.20 a day (1 host)",
      "lambda        $36.00 a day (1 host)",
      "nebius        unknown (1 host)",
      "vast          at least $19.20 a day (4 hosts)",
      "unreachable   $36.00 a day (lambda-1)",
      "broken        unknown (nebius-1)",
      "idle          at least $4.80 a day (vast-2, vast-3)",
      "not deployed  $12.00 a day (vast-4)",
      "price unknown for nebius-1, vast-3: run fleet sync, or write cost_per_hour into the inventory",
    ]);
  });

  it("is unknown without prices, and nothing for the team's own machines", () => {
    expect(describeCost(costOf({ a: [{}, healthy(true)] }))).toEqual([
      "unknown: run fleet sync, or write cost_per_hour into the inventory",
    ]);
    expect(describeCost(costOf({ a: [{ cost_per_hour: 0 }, healthy(true)] }))).toEqual([]);
  });

  it.each([
    ["vast", "offline", 24],
    ["vast", "stopped", undefined],
    ["hetzner", "stopped", 24],
    ["vultr", "stopped", 24],
    ["hetzner", "terminated", undefined],
    ["vast", "retired", undefined],
  ])("of a skipped host at %s that is %s is %s", (provider, status, perDay) => {
    const { total } = costOf({ a: [{ provider, status, cost_per_hour: 1 }] });
    expect(total.perDay["USD"]).toBe(perDay);
  });

  it.each<[Seen, string | null]>([
    [healthy(true, "drained"), "idle"],
    [healthy(true, "disabled"), null],
    [{ ...healthy(true), gpu: { problem: "no GPU found" } }, "broken"],
    [{ state: "HEALTHY" }, null],
    [{ state: "STARTING" }, null],
    [{ state: "UNTRUSTED" }, "unreachable"],
  ])("counts %j as %s", (seen, kind) => {
    expect(unusedKindOf({ host: "a", ...seen })).toBe(kind);
  });
});
