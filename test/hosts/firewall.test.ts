import { readSettings } from "../../components/fleet/settings/fleetSettings";
import { planOptionsOf } from "../../components/fleet/settings/planOptions";
import { loadInventory } from "../../hosts/inventory";
import {
  daemonPorts,
  planExposure,
  planFirewall,
  unknownHosts,
  unnamedSources,
} from "../../hosts/plan/firewall";
import { type DeployHostPlan, type FleetPlan } from "../../hosts/plan/types";

const INVENTORY = `
p2p_voters: [a, b]
hosts:
  a: { ssh_host: 198.51.100.1, ssh_user: root, ringrift_path: ~/r/ai-service, status: ready, p2p_enabled: true }
  b: { ssh_host: 198.51.100.2, ssh_user: root, ringrift_path: ~/r/ai-service, status: ready, p2p_enabled: true, p2p_public_host: "2001:db8::2" }
  named: { ssh_host: gpu.example, ssh_user: root, ringrift_path: ~/r/ai-service, status: ready, p2p_enabled: true }
  box: { ssh_host: 203.0.113.5, ssh_port: 8771, ssh_user: root, ringrift_path: /w/ai-service, status: ready, p2p_enabled: true, is_container: true }
  g1: { ssh_host: 203.0.113.9, ssh_port: 4001, ssh_user: root, ringrift_path: /w/ai-service, status: ready, p2p_enabled: true, is_container: true }
  g2: { ssh_host: 203.0.113.9, ssh_port: 4002, ssh_user: root, ringrift_path: /w/ai-service, status: ready, p2p_enabled: true, is_container: true }
  off: { ssh_host: 198.51.100.77, ssh_user: root, ringrift_path: ~/r/ai-service, status: retired, p2p_enabled: true }
`;

function plan(methods = ""): FleetPlan {
  const { plan: made, findings } = loadInventory(INVENTORY + methods, "hosts.yaml");
  if (!made) throw new Error(JSON.stringify(findings));
  return made;
}
function host(name: string, from = plan()): DeployHostPlan {
  const found = from.hosts.get(name);
  if (found?.action !== "deploy") throw new Error(`${name} is not deployed`);
  return found;
}
const ON = { allow: ["192.0.2.0/24"], hosts: {} };

describe("planFirewall", () => {
  it("allows the other hosts when the direct path leads here, but no gateway that hosts share", () => {
    expect(planFirewall(host("a"), plan(), ON)).toEqual({
      ports: [4321, 7947, 8766, 8770, 8771, 8772],
      interfaces: ["lo", "tailscale0"],
      ipv4: ["192.0.2.0/24", "198.51.100.2", "203.0.113.5"],
      ipv6: ["2001:db8::2"],
      daemon: host("a").aiServicePath,
    });
  });

  it("normalizes an IPv4 address written as IPv6, and ignores addresses that a rule cannot have", () => {
    const written = INVENTORY.replace('"2001:db8::2"', '"::ffff:192.0.2.8"');
    const { plan: made } = loadInventory(written, "hosts.yaml");
    if (!made) throw new Error("no plan");
    const openings = planFirewall(host("a", made), made, ON);
    expect(openings?.ipv4).toEqual(["192.0.2.0/24", "192.0.2.8", "198.51.100.2", "203.0.113.5"]);
    expect(openings?.ipv6).toEqual([]);
    const hexadecimal = loadInventory(written.replace("192.0.2.8", "C000:208"), "hosts.yaml").plan;
    if (!hexadecimal) throw new Error("no plan");
    expect(planFirewall(host("a", hexadecimal), hexadecimal, ON)).toEqual(openings);
    const b = host("b");
    const at = (direct: string) => {
      const moved = { ...b, addresses: { ...b.addresses, direct } };
      return { ...plan(), hosts: new Map([...plan().hosts, ["b", moved]]) };
    };
    expect(planFirewall(host("a"), at("fe80::2%eth0"), ON)?.ipv6).toEqual([]);
    expect(planFirewall(host("a"), at("2001:db8::192.0.2.1"), ON)?.ipv6).toEqual([
      "2001:db8::c000:201",
    ]);
  });

  it("allows only the configured addresses when no direct path leads here", () => {
    const openings = planFirewall(host("box"), plan(), ON);
    expect([openings?.ipv4, openings?.ipv6]).toEqual([["192.0.2.0/24"], []]);
  });

  it("allows only the configured addresses when the fleet does not use the direct path", () => {
    const other = plan("p2p_discovery: { methods: [tailscale] }\n");
    expect(planFirewall(host("a", other), other, ON)?.ipv4).toEqual(["192.0.2.0/24"]);
  });

  it("allows the other hosts where only the host's own methods have the direct path", () => {
    const other = plan("p2p_discovery: { methods: [tailscale] }\n");
    const own = { ...host("a", other), forwarded: true, methods: ["direct" as const] };
    expect(planFirewall(own, other, ON)).toEqual(planFirewall(host("a"), plan(), ON));
  });

  it("replaces the fleet's list with a host's own", () => {
    const own = { ...ON, hosts: { box: { allow: ["2001:db8:1::/48"] } } };
    const openings = planFirewall(host("box"), plan(), own);
    expect([openings?.ipv4, openings?.ipv6]).toEqual([[], ["2001:db8:1::/48"]]);
  });

  it("has no rules when it is off, for all or for one host", () => {
    expect(planFirewall(host("a"), plan(), null)).toBeNull();
    expect(planFirewall(host("a"), plan(), { ...ON, hosts: { a: "off" } })).toBeNull();
  });
});

describe("unknownHosts", () => {
  it("lists hosts of the setting that are not in the inventory", () => {
    const hosts = { off: "off", a: "off", ten: "off", b1: { allow: [] } } as const;
    expect(unknownHosts(plan(), { ...ON, hosts })).toEqual(["b1", "ten"]);
    expect(unknownHosts(plan(), null)).toEqual([]);
  });
});

describe("daemonPorts", () => {
  it("has all of a daemon's ports for any main port", () => {
    expect(daemonPorts({ ...host("a"), port: 9000, networkPort: 9000 })).toEqual([
      4321, 7947, 8766, 8771, 9000, 9001, 9002,
    ]);
  });

  it("never has a port that is used for SSH", () => {
    expect(daemonPorts(host("box"))).toEqual([4321, 7947, 8766, 8770, 8772]);
    expect(daemonPorts({ ...host("a"), port: 20, networkPort: 20 })).toEqual([
      20, 21, 4321, 7947, 8766, 8771,
    ]);
    expect(daemonPorts({ ...host("a"), port: 65_535, networkPort: 65_535 })).toEqual([
      4321, 7947, 8766, 8771, 65_535,
    ]);
  });
});

describe("planExposure", () => {
  it("reports from where the daemon can be reached", () => {
    expect(planExposure(host("box"), null)).toBe("loopback");
    expect(planExposure(host("a"), ON)).toBe("all, firewalled");
    expect(planExposure(host("a"), null)).toBe("all, exposed");
    expect(planExposure(host("a"), { ...ON, hosts: { a: "off" } })).toBe("all, exposed");
  });
});

describe("unnamedSources", () => {
  it("names hosts whose address no rule can have, and those behind one gateway", () => {
    expect(unnamedSources(plan())).toEqual(["g1", "g2", "named"]);
  });
});

describe("a host that depends on a broker, and whose address no rule can have", () => {
  const text = `p2p_discovery: { methods: [cloudflare, relay] }
p2p_voters: [a]
hosts:
  a: { ssh_host: 198.51.100.1, p2p_url: "https://a.example.com", relay_capable: true, ringrift_path: ~/r, p2p_enabled: true }
  known: { ssh_host: 198.51.100.2, nat_blocked: true, ringrift_path: ~/r, p2p_enabled: true }
  named: { ssh_host: gpu.example, nat_blocked: true, ringrift_path: ~/r, p2p_enabled: true }
`;
  const nats = { kind: "nats", nats: { version: "2.10.29", sha256: { x86_64: "a".repeat(64) } } };

  it.each([
    ["a broker on the relay", nats, {}, ["hosts.named.ssh_host"]],
    ["a relay without a firewall", nats, { hosts: { a: "off" } }, []],
    ["the forwarders as relays", { kind: "own" }, {}, []],
  ])("with %s", (_case, relay, firewall, paths) => {
    const stack = { relay, firewall, paths: { enabled: true }, identitySecret: "a secret" };
    const values = new Map(Object.entries(stack));
    const { settings } = readSettings({
      names: [...values.keys()],
      get: (name) => JSON.stringify(values.get(name)),
    });
    const { findings } = loadInventory(text, "hosts.yaml", planOptionsOf(settings));
    const unnamed = findings.filter(({ code }) => code === "unnamed-source");
    expect(unnamed.map(({ path }) => path)).toEqual(paths);
    for (const { message } of unnamed) expect(message).toContain("it depends on a broker");
  });
});
