import { planJson } from "../../cli/plan/json";
import { loadInventory } from "../../hosts/inventory";
import { type PlanOptions } from "../../hosts/plan/planFleet";

const HOSTS = `
p2p_voters: [v1]
hosts:
  v1: {ssh_host: 192.0.2.1, p2p_enabled: true, ringrift_path: ~/r, relay_capable: true}
  c1: {ssh_host: ssh.example.com, p2p_enabled: true, ringrift_path: ~/r, is_container: true}
  old: {ssh_host: 192.0.2.3, status: retired}
`;

/** The plan after a round trip through JSON. */
function hostsOf(options: PlanOptions): Record<string, Record<string, unknown>> {
  const { plan } = loadInventory(HOSTS, "hosts.yaml", options);
  if (!plan) throw new Error("no plan");
  const text = JSON.stringify(planJson(plan));
  return (JSON.parse(text) as { hosts: Record<string, Record<string, unknown>> }).hosts;
}

describe("the plan's JSON", () => {
  const paths = { inboundPort: 8779 };

  it.each<[string, PlanOptions]>([
    ["with relays", { paths, relay: true }],
    ["without relays", { paths }],
  ])("has the same keys for every host, %s", (_what, options) => {
    const [first, ...others] = Object.values(hostsOf(options)).map((host) =>
      Object.keys(host).sort(),
    );
    expect(others).toEqual([first, first]);
  });

  it("names mailboxes only in a fleet that has them", () => {
    expect(hostsOf({ paths, relay: true })).toMatchObject({
      c1: { mailboxes: ["v1"] },
      v1: { mailboxes: [] },
      old: { mailboxes: [] },
    });
    expect(hostsOf({ paths })["c1"]).not.toHaveProperty("mailboxes");
  });
});
