import { stringify } from "yaml";
import { loadInventory } from "../../../hosts/inventory";
import { FIREWALL_ON } from "../../../hosts/plan/firewall";
import { type PlanOptions } from "../../../hosts/plan/planFleet";
import { cutOffByOutage } from "../../../hosts/plan/reach";
import { withRelayModes } from "../../../hosts/relayMode";

const HOSTS = {
  home: { ssh_host: "100.64.0.1", role: "coordinator" },
  v1: { ssh_host: "192.0.2.1" },
  v2: { ssh_host: "192.0.2.2" },
  named: { ssh_host: "server.example.com" },
  rental: { ssh_host: "192.0.2.9", is_container: true, nat_blocked: true },
};
type Edits = Record<string, object>;

function planned(edits: Edits, options: PlanOptions = {}) {
  const hosts = Object.entries(HOSTS).map(([name, entry], index) => {
    const common = { p2p_enabled: true, ringrift_path: "~/r/ai-service" };
    return [name, { ...common, tailscale_ip: `100.64.0.${index + 1}`, ...entry, ...edits[name] }];
  });
  const text = stringify({ p2p_voters: ["home", "v1", "v2"], hosts: Object.fromEntries(hosts) });
  const all = { paths: { inboundPort: 8779 }, relay: true, openRelay: true, ...options };
  const { plan } = loadInventory(text, "hosts.yaml", all);
  if (!plan) throw new Error("the inventory has no plan");
  return { text, plan, nodes: [...plan.hosts.values()].filter((one) => one.action === "deploy") };
}

const [capable, blocked] = [{ relay_capable: true }, { nat_blocked: true }];

describe("open relays", () => {
  // A star marks an open port.
  it.each<[string, Edits, string, PlanOptions?]>([
    ["are the public voters", {}, "home:v1,v2 named:v1,v2 rental:v1,v2 v1*: v2*:"],
    ["are those with relay_capable", { v2: capable }, "home:v2 named:v2 rental:v2 v1:v2 v2*:"],
    [
      "exclude one that refuses",
      { v1: { relay_capable: false } },
      "home:v2 named:v2 rental:v2 v1:v2 v2*:",
    ],
    [
      "stand beside a named relay that only the tailnet reaches",
      { home: capable, rental: { relay_primary: "home" } },
      "home:v1,v2 named:v1,v2 rental:home,v1 v1*: v2*:",
    ],
    [
      "are other servers if all voters are behind NAT",
      { home: blocked, v1: blocked, v2: blocked },
      "home:named named*: rental:named v1:named v2:named",
    ],
    [
      "respect a host's methods",
      { home: { p2p_methods: ["tailscale"] } },
      "home: named:v1,v2 rental:v1,v2 v1*: v2*:",
    ],
    [
      "are no brokers",
      {},
      "home: named: rental:v1,v2 v1: v2:",
      { broker: { kind: "nats", isOnRelays: true } },
    ],
  ])("%s", (...[, edits, expected, options]) => {
    const [open, closed] = [true, false].map((openRelay) =>
      planned(edits, { ...options, openRelay }),
    );
    const shown = open?.nodes.map(
      ({ name, openRelay, mailboxes }) => `${name}${openRelay ? "*" : ""}:${mailboxes.join()}`,
    );
    expect(shown?.join(" ")).toBe(expected);
    const ofDaemons = (one: typeof open) =>
      one && [
        withRelayModes(one.text, one.plan),
        one.nodes.map((node) => [
          node.peerAddresses,
          node.relayAddresses,
          node.nodeConf,
          node.environment,
        ]),
      ];
    expect(ofDaemons(open)).toEqual(ofDaemons(closed));
  });
});

describe("an outage", () => {
  const cutOff = (edits: Edits, options: PlanOptions) => {
    const { plan } = planned(edits, options);
    return cutOffByOutage({ plan, firewall: FIREWALL_ON, broker: null });
  };

  it("of the tailnet cuts everybody off from a leader at home, unless a relay's port is open", () => {
    const all = [{ down: "tailscale", hosts: ["named", "rental", "v1", "v2"] }];
    expect(cutOff({}, { openRelay: false })).toEqual(all);
    expect(cutOff({}, {})).toEqual([]);
  });

  it("of the only relay cuts off a rental that is not on the tailnet", () => {
    const edits = { v1: capable, rental: { tailscale_ip: undefined } };
    expect(cutOff(edits, {})).toEqual([{ down: "relay:v1", hosts: ["rental"] }]);
    expect(cutOff(edits, { openRelay: false })[0]).toEqual({ down: undefined, hosts: ["rental"] });
  });
});
