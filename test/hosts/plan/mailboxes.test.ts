import { loadInventory } from "../../../hosts/inventory";
import { chooseMailboxes } from "../../../hosts/plan/mailboxes";
import { type PlanOptions } from "../../../hosts/plan/planFleet";
import { renderNodes } from "../../components/fleet/nodes/renderNodes";

const HOSTS = `
p2p_voters: [v1, v2]
hosts:
  v1: {ssh_host: 192.0.2.1, p2p_number: 1, provider: hetzner, relay_capable: true}
  v2: {ssh_host: 192.0.2.2, p2p_number: 2, provider: hetzner, relay_capable: true}
  v3: {ssh_host: 192.0.2.3, p2p_number: 3, provider: vultr, relay_capable: true}
  c1: {ssh_host: ssh.example.com, ssh_port: 1, p2p_number: 4, is_container: true, nat_blocked: true}
  c2: {ssh_host: ssh.example.com, ssh_port: 2, p2p_number: 5, is_container: true, relay_primary: v2, relay_secondary: v1, force_relay_mode: true}
  c3: {ssh_host: ssh.example.com, ssh_port: 3, p2p_number: 6, is_container: true}
  c4: {ssh_host: ssh.example.com, ssh_port: 4, p2p_number: 7, is_container: true, p2p_methods: [tailscale]}
`.replace(/\{/g, "{p2p_enabled: true, ringrift_path: ~/r/ai-service, ");

function load(options: PlanOptions, text = HOSTS) {
  const { plan, findings } = loadInventory(text, "hosts.yaml", options);
  if (!plan) throw new Error(JSON.stringify(findings));
  const told = [...plan.hosts.values()].flatMap((host) =>
    host.action === "deploy" ? [[host.name, [host.transport.kind, ...host.mailboxes]]] : [],
  );
  return { plan, mailboxes: Object.fromEntries(told) as Record<string, string[]> };
}
const paths = { inboundPort: 8779 };

describe("the relays of a node without another path", () => {
  it("are two: those it names, or two of different providers", () => {
    expect(load({ paths, relay: true }).mailboxes).toEqual({
      v1: ["direct"],
      v2: ["direct"],
      v3: ["direct"],
      c1: ["relay", "v1", "v3"],
      c2: ["relay", "v2", "v1"],
      c3: ["relay", "v1", "v3"],
      // Its own list of paths does not include relays.
      c4: ["none"],
    });
  });

  it("are the voters when no host has relay_capable", () => {
    const text = HOSTS.replace(/, relay_capable: true/g, "").replace(
      /, relay_(pri|second)ary: v./g,
      "",
    );
    expect(load({ paths, relay: true }, text).mailboxes["c3"]).toEqual(["relay", "v1", "v2"]);
  });

  it.each<PlanOptions>([{ paths }, { relay: true }, {}])("are empty for %j", (options) => {
    const { plan, mailboxes } = load(options);
    expect(mailboxes).toMatchObject({ c1: ["relay"], c2: ["relay"], c3: ["none"] });
    expect(renderNodes(plan, { nodes: {}, entry: null })).not.toContain("relay");
  });

  it("are in every forwarder's list of nodes", () => {
    const { plan } = load({ paths, relay: true });
    const list = JSON.parse(renderNodes(plan, { nodes: {}, entry: null })) as {
      methods: string[];
      nodes: Record<string, { relay?: string[] }>;
    };
    expect(list.methods).toEqual(["tailscale", "cloudflare", "direct", "relay"]);
    expect(list.nodes["c1"]).toEqual({ number: 4, port: 8770, relay: ["v1", "v3"] });
    expect(list.nodes["v1"]?.relay).toBeUndefined();
  });

  it("are the user's own broker first, and then a relay of the fleet", () => {
    const broker = { kind: "nats", isOnRelays: false } as const;
    const { plan, mailboxes } = load({ paths, relay: true, broker });
    expect(mailboxes["c2"]).toEqual(["relay", "broker:nats", "v2"]);
    const text = renderNodes(plan, { nodes: {}, entry: null, broker });
    expect(JSON.parse(text)).toMatchObject({ brokers: { "broker:nats": "nats" } });
  });

  it("are brokers on relays with an address of their own", () => {
    const broker = { kind: "nats", isOnRelays: true } as const;
    const mapped = "p2p_public_host: gpu.example.com, p2p_public_port: 40001, relay_capable";
    const text = HOSTS.replace("relay_capable", mapped);
    const { plan, mailboxes } = load({ paths, relay: true, broker }, text);
    expect(mailboxes["c1"]).toEqual(["relay", "v2", "v3"]);
    expect(JSON.parse(renderNodes(plan, { nodes: {}, entry: null, broker }))).toMatchObject({
      brokers: { v2: "nats", v3: "nats" },
    });
  });

  it("are one if there is one, and empty if there is none", () => {
    expect(chooseMailboxes(["r1"], 0, () => "vast")).toEqual(["r1"]);
    expect(chooseMailboxes([], 0, () => "vast")).toEqual([]);
  });
});
