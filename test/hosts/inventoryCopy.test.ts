import { parse } from "yaml";
import { loadInventory } from "../../hosts/inventory";
import { type CopyOptions, inventoryCopy } from "../../hosts/inventoryCopy";

const NO_PLAN = { hosts: new Map(), coordinator: null };
const PLAIN: CopyOptions = { copy: "without-ssh", isForwarded: false, hasTransfers: false };
const withoutSshDetails = (text: string) => inventoryCopy(text, NO_PLAN, PLAIN) ?? "";

const TEXT = `# The fleet.
x-base: &base
  ssh_user: root
  ssh_key: ~/.ssh/planted
  ringrift_path: /srv/ai-service
hosts:
  a: # the first
    <<: *base
    ssh_host: 192.0.2.1
    role: coordinator
  b: &b { ssh_host: 192.0.2.2, ssh_port: 2201, ssh_jump: a, <<: *base }
  c: *b
  d:
    <<: [*base, { ssh_host_key: ssh-ed25519 AAAA }]
    storage: { ssh_host: 192.0.2.9 }
`;

describe("the copy without SSH details", () => {
  it("removes every SSH detail, whichever way a host gets it", () => {
    const copy = withoutSshDetails(TEXT);
    expect(copy).not.toMatch(/ssh_|planted|192\.0\.2/);
    const shared = { ringrift_path: "/srv/ai-service" };
    expect((parse(copy, { merge: true }) as { hosts: unknown }).hosts).toEqual({
      a: { ...shared, role: "coordinator" },
      b: shared,
      c: shared,
      d: { ...shared, storage: {} },
    });
  });

  it("keeps comments and order", () => {
    const copy = withoutSshDetails(TEXT);
    expect(copy).toContain("# The fleet.");
    expect(copy).toContain("# the first");
    expect(copy.indexOf("  a:")).toBeLessThan(copy.indexOf("  b:"));
  });
});

describe("inventoryCopy", () => {
  const file =
    "hosts:\n  a: { ssh_host: 192.0.2.1, tailscale_ip: 100.64.0.1, role: coordinator }\n";

  it.each([
    ["none", false, null],
    ["whole", true, file],
    ["without-ssh", false, "hosts:\n  a: { tailscale_ip: 100.64.0.1, role: coordinator }\n"],
    // With this address the leader would contact the voters directly, bypassing the forwarders.
    ["without-ssh", true, "hosts:\n  a: { role: coordinator }\n"],
  ] as const)("%s, forwarders: %s", (copy, isForwarded, expected) => {
    expect(inventoryCopy(file, NO_PLAN, { ...PLAIN, copy, isForwarded })).toBe(expected);
  });

  it.each([
    ["", "a", "a"],
    ["preferred_leader: b\n", "a", "a"],
    ["preferred_leader: b\n", "no", "no"],
    ["preferred_leader: b\n", null, undefined],
  ])("names the host with the flag as leader: %j, %s", (line, coordinator, expected) => {
    for (const copy of ["whole", "without-ssh"] as const) {
      const text = inventoryCopy(line + file, { ...NO_PLAN, coordinator }, { ...PLAIN, copy });
      expect(asDaemonReads(text).preferred_leader).toBe(expected);
    }
  });
});

function asDaemonReads(text: string | null) {
  return parse(text ?? "", { version: "1.1" }) as {
    preferred_leader?: string;
    hosts: Record<string, Record<string, unknown>>;
  };
}

describe("the copy with transfers", () => {
  const text = `p2p_voters: [a]
groups: &more
  merged: { ssh_host: 192.0.2.5, p2p_enabled: true, ringrift_path: /srv/ai-service }
hosts:
  a: &a
    ssh_host: ubuntu@192.0.2.1
    ssh_key: ~/.ssh/planted
    tailscale_ip: 100.64.0.1
    p2p_enabled: true
    ringrift_path: ~/ringrift
  b: { <<: *a, ssh_host: 192.0.2.2, tailscale_ip: 100.64.0.2 }
  idle: &idle { <<: *a, ssh_host: 192.0.2.3, status: offline }
  alias: *idle
  <<: *more
`;
  const { plan } = loadInventory(text, "fleet.yaml", { paths: { inboundPort: 8779 } });
  if (!plan) throw new Error("no plan");
  const copy = inventoryCopy(text, plan, { ...PLAIN, isForwarded: true, hasTransfers: true });
  const { hosts } = asDaemonReads(copy);

  it.each([
    ["a", "ubuntu", "/home/ubuntu/ringrift/ai-service"],
    ["b", "root", "/root/ringrift/ai-service"],
    ["merged", "root", "/srv/ai-service"],
  ])("has what rsync needs for %s, and no login", (name, user, path) => {
    const planned = plan.hosts.get(name);
    expect(hosts[name]).toEqual({
      tailscale_ip: planned?.action === "deploy" ? planned.loopback : "not deployed",
      ssh_user: user,
      ringrift_path: path,
      p2p_enabled: true,
    });
  });

  it("gives no host the address of the one that it inherits from", () => {
    expect([hosts["idle"]?.["tailscale_ip"], hosts["alias"]?.["tailscale_ip"]]).toEqual([
      null,
      null,
    ]);
  });
});
