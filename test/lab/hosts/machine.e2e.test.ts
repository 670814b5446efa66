import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseInventory } from "../../../hosts/document";
import { withLabValues } from "../../../lab/fleet/inventoryCopy";
import { readMachines } from "../../../lab/hosts/machine";

const project = join(__dirname, "..", "..", "..");
const read = (name: string): string => readFileSync(join(project, "lab", name), "utf8");

interface Root {
  readonly hosts: Record<string, object>;
}

describe("readMachines", () => {
  it("reads the lab's default fleet: five voters, one with the user ubuntu, and one host of each other kind", () => {
    const machines = readMachines(read("lab.yaml"), read("machines.yaml"));
    expect(machines.map(({ name, kind, user }) => `${name} ${kind} ${user}`)).toEqual([
      "h1 systemd root",
      "h2 systemd root",
      "h3 systemd root",
      "h4 systemd ubuntu",
      "h5 systemd root",
      "h6 systemd root",
      "c1 supervisord root",
      "c2 bare root",
      "d1 dead root",
    ]);
  });

  it("fills in every field, and replaces a tilde with the login user's home", () => {
    const inventory = `hosts:
  a: { ssh_host: 10.77.0.5, ssh_user: ubuntu, ringrift_path: ~/x/ai-service, p2p_port: 9000 }
  b: { ssh_host: 10.77.0.6, ringrift_path: null, is_container: true }
  c: { ssh_host: 10.77.0.7, ringrift_path: /w, unknown_key: 1 }
`;
    expect(readMachines(inventory, "a: { kind: systemd, tun: true, venv: true }")).toEqual([
      {
        name: "a",
        kind: "systemd",
        tun: true,
        netAdmin: false,
        venv: true,
        modules: false,
        address: "10.77.0.5",
        user: "ubuntu",
        checkout: "/home/ubuntu/x/ai-service",
        port: 9000,
      },
      {
        name: "b",
        kind: "bare",
        tun: false,
        netAdmin: false,
        venv: false,
        modules: false,
        address: "10.77.0.6",
        user: "root",
        checkout: null,
        port: 8770,
      },
      {
        name: "c",
        kind: "systemd",
        tun: false,
        netAdmin: false,
        venv: false,
        modules: false,
        address: "10.77.0.7",
        user: "root",
        checkout: "/w/ai-service",
        port: 8770,
      },
    ]);
  });

  const SHARED = `defaults: &defaults { ringrift_path: ~/ringrift, p2p_enabled: yes, gpu: 2x RTX 4090 }
spare: &spare { <<: *defaults, ssh_host: ubuntu@10.77.0.8, provider: vast }
more: &more
  d: { ssh_host: 10.77.0.9, ssh_port: 026, gpu: no, note: , tailscale_ip: ~ }
hosts:
  a: &a
    <<: *defaults
    ssh_host: 10.77.0.5
    ssh_key: &key ~/.ssh/old
    p2p_port: "9000"
  b: { <<: [*a], ssh_host: 10.77.0.6, ssh_key: *key, is_container: on }
  c: *spare
  <<: *more
`;

  it("reads anchors, merges, defaults and YAML 1.1 as the program does", () => {
    const checkout = "/root/ringrift/ai-service";
    const machines = readMachines(SHARED, "").sort((x, y) => x.name.localeCompare(y.name, "en"));
    expect(machines).toMatchObject([
      { name: "a", kind: "systemd", checkout, port: 9000, gpus: 2 },
      { name: "b", kind: "bare", checkout, port: 9000, address: "10.77.0.6" },
      { name: "c", kind: "bare", checkout: "/home/ubuntu/ringrift/ai-service", user: "ubuntu" },
      { name: "d", kind: "systemd", checkout: null },
    ]);
  });

  it("finds the same values in the lab's copy, and each host's own key", () => {
    const hostsOf = (text: string) => (parseInventory(text).document?.root as Root).hosts;
    const copy = withLabValues(SHARED, (name) => ({ ssh_host_key: `key of ${name}` }));
    expect(Object.entries(hostsOf(copy))).toEqual(
      Object.entries(hostsOf(SHARED)).map(([name, body]) => [
        name,
        { ...body, ssh_host_key: `key of ${name}` },
      ]),
    );
  });

  it.each([
    [
      "hosts: { a: { ssh_host: 192.0.2.1 } }",
      "",
      'hosts.a.ssh_host: "192.0.2.1" is not an address the lab can give to a host',
    ],
    [
      "hosts: { a: { ssh_host: 10.77.0.1 } }",
      "",
      'hosts.a.ssh_host: "10.77.0.1" is not an address the lab can give to a host',
    ],
    [
      "hosts: { a: { ssh_host: 10.77.0.9 }, b: { ssh_host: 10.77.0.9 } }",
      "",
      "hosts.b.ssh_host: 10.77.0.9 belongs to a already",
    ],
    [
      "hosts: { a: { ssh_host: 10.77.0.9 } }",
      "b: { kind: dead }",
      'machines: "b" is not a host of the inventory',
    ],
    [
      "hosts: { a: { ssh_host: 10.77.0.9 } }",
      "a: { kind: windows }",
      'machines:\n✖ Invalid option: expected one of "systemd"|"supervisord"|"bare"|"mac"|"dead"\n  → at a.kind',
    ],
    [
      "hosts: { 'a b': { ssh_host: 10.77.0.9 } }",
      "",
      'hosts."a b": the lab gives a host its name, which is letters, digits, "-" and "."',
    ],
    [
      "hosts: { a: { ssh_host: 10.77.0.9, ssh_user: 'x; y' } }",
      "",
      "inventory:1:46 hosts.a.ssh_user: expected",
    ],
    ["hosts: { a: { ssh_host: 10.77.0.9 }", "", "inventory:1:"],
    ["hosts: { a: { ssh_host: 10.77.0.9 } }", "a: [", "machines: "],
    [
      "hosts: { a: { ssh_host: 10.77.0.9, ssh_user: Anna } }",
      "",
      'hosts.a.ssh_user: "Anna" cannot be a user of a host',
    ],
    ["p2p_voters: []", "", "there is no `hosts`"],
  ])("rejects %s with %s", (inventory, facts, message) => {
    expect(() => readMachines(inventory, facts)).toThrow(message);
  });
});
