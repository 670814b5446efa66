import { refusalOf } from "../../../../components/fleet/run/work";

describe("refusalOf", () => {
  it("names nodes that get no work from the leader, and what to do", () => {
    const told = refusalOf({ node: "h1", refusedWork: ["h9", "newcomer"] });
    expect(told).toMatch(
      /^it leads, and its queue gives no work to h9, newcomer: not in the inventory when /,
    );
    expect(told).toContain("`h9: { ssh_host: ADDRESS, p2p_enabled: false }`");
    expect(told).toContain("`fleet restart h1`");
  });

  it("is null when no node is refused", () => {
    expect(refusalOf({ node: "h1", refusedWork: [] })).toBeNull();
  });
});
