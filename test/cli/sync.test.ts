import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { parse } from "yaml";
import { matchDevices, type SeenDevice } from "../../cli/shared/providerLists/tailnetDevices";
import { adoptDevices } from "../../cli/sync/adopt";
import { editAddresses } from "../../cli/sync/edit";
import { addHosts } from "../../cli/sync/newHosts";
import { loadInventory } from "../../hosts/inventory";
import { fleet } from "./inProcess";

const device = (
  hostname: string,
  address: string,
  changes: Partial<SeenDevice> = {},
): SeenDevice => ({
  id: `n-${address}`,
  hostname,
  name: `${hostname}.example.ts.net`,
  addresses: [address, "fd7a:115c:a1e0::1"],
  tags: ["tag:vast-nodes"],
  isConnected: true,
  lastSeen: "2026-11-22T10:00:00Z",
  ...changes,
});
const match = (hosts: Record<string, string | null>, devices: SeenDevice[]) =>
  matchDevices(new Map(Object.entries(hosts)), devices, ["tag:vast-nodes"]);

describe("matchDevices", () => {
  it("reports nothing when every address is current, whatever the device's name", () => {
    expect(
      match({ a: "100.64.0.1", b: "100.64.0.2", c: null }, [
        device("a", "100.64.0.1"),
        device("ip-192-0-2-7", "100.64.0.2"),
      ]),
    ).toEqual({ changes: [], doubles: [], alike: [], unclaimed: [] });
  });

  it("finds new devices by name, and addresses without a device", () => {
    const hosts = { gpu_1: null, a: "100.64.0.9", b: "100.64.0.8" };
    expect(
      match(hosts, [device("gpu-1", "100.64.0.3"), device("a", "100.64.0.4")]).changes,
    ).toEqual([
      { host: "a", before: "100.64.0.9", after: "100.64.0.4" },
      { host: "b", before: "100.64.0.8", after: null },
      { host: "gpu_1", before: null, after: "100.64.0.3" },
    ]);
  });

  it("prefers the connected one of a host's two devices, and names the other", () => {
    const old = device("a", "100.64.0.1", { isConnected: false });
    const young = device("a", "100.64.0.2", { name: "a-1.example.ts.net" });
    expect(match({ a: "100.64.0.1" }, [old, young])).toEqual({
      changes: [{ host: "a", before: "100.64.0.1", after: "100.64.0.2" }],
      doubles: [{ host: "a", device: old }],
      alike: [],
      unclaimed: [],
    });
    const both = { ...old, isConnected: true };
    expect(match({ a: "100.64.0.1" }, [young, both]).changes).toEqual([]);
  });

  it("ignores a person's device with the name of a host", () => {
    const laptop = device("a", "100.64.0.7", { tags: [], name: "a-1.example.ts.net" });
    const own = device("a", "100.64.0.1", { isConnected: false, lastSeen: "2026-11-20T10:00:00Z" });
    const told = match({ a: null }, [laptop, own]);
    expect(told.changes).toEqual([{ host: "a", before: null, after: "100.64.0.1" }]);
    expect(told.doubles).toEqual([{ host: "a", device: laptop }]);
    // The inventory names this device's address, and the device exists.
    expect(match({ a: "100.64.0.7" }, [laptop, own]).changes).toEqual([]);
  });

  it("skips hosts whose devices have the same name, and reports them", () => {
    const hosts = { "gpu.7": "100.64.0.9", gpu_7: null, other: null };
    const devices = [device("gpu-7", "100.64.0.1"), device("other", "100.64.0.2")];
    expect(match(hosts, devices)).toEqual({
      changes: [{ host: "other", before: null, after: "100.64.0.2" }],
      doubles: [],
      alike: ["gpu.7", "gpu_7"],
      unclaimed: [],
    });
  });

  it("matches a device by the node ID that it reports", () => {
    const second = device("a", "100.64.0.2", { name: "a-1.example.ts.net" });
    expect(match({ a: null, "a-1": null }, [second]).changes).toEqual([
      { host: "a", before: null, after: "100.64.0.2" },
    ]);
    expect(match({ a: "100.64.0.2", b: "100.64.0.2" }, [second]).changes).toEqual([
      { host: "b", before: "100.64.0.2", after: null },
    ]);
  });

  it("removes no address based on outputs, which may lack a host", () => {
    const hosts = new Map(Object.entries({ a: "100.64.0.9", b: "100.64.0.8" }));
    expect(
      matchDevices(hosts, [device("a", "100.64.0.1")], ["tag:vast-nodes"], false).changes,
    ).toEqual([{ host: "a", before: "100.64.0.9", after: "100.64.0.1" }]);
  });

  it("lists devices with the fleet's tags that are not in the file", () => {
    const stranger = device("vast-7", "100.64.0.7");
    const phone = device("phone", "100.64.0.8", { tags: [] });
    expect(match({ a: null }, [stranger, phone]).unclaimed).toEqual([stranger]);
  });
});

const FILE = `# The fleet.
hosts:
  # first
  a:
    ssh_host: 192.0.2.1 # gateway
    tailscale_ip: 100.64.0.1
    status: ready
  b: # second
      ssh_host: 192.0.2.2
      ssh_port: 22
      # about the role
      role: backbone
  c: { ssh_host: 192.0.2.3, tailscale_ip: 100.64.0.3 }
  d:
    ssh_host: 192.0.2.4
    tailscale_ip: 100.64.0.4 # by hand
  e:
    ssh_host: 192.0.2.5
    tailscale_ip:
`;

describe("editAddresses", () => {
  it("changes only these values", () => {
    const edited = editAddresses(FILE, [
      { host: "a", before: "100.64.0.1", after: null },
      { host: "b", before: null, after: "100.64.0.12" },
      { host: "c", before: "100.64.0.3", after: "100.64.0.13" },
      { host: "d", before: "100.64.0.4", after: null },
      { host: "e", before: null, after: "100.64.0.15" },
    ]);
    expect(edited).toEqual({
      refused: [],
      text: FILE.replace("    tailscale_ip: 100.64.0.1\n", "")
        .replace("      ssh_port: 22\n", "      ssh_port: 22\n      tailscale_ip: 100.64.0.12\n")
        .replace("100.64.0.3 }", "100.64.0.13 }")
        .replace("tailscale_ip: 100.64.0.4 #", "tailscale_ip: null #")
        .replace("    tailscale_ip:\n", "    tailscale_ip: 100.64.0.15\n"),
    });
  });

  it("keeps line endings", () => {
    const text = "hosts:\r\n  a:\r\n    ssh_host: x\r\n    role: y\r\n";
    expect(editAddresses(text, [{ host: "a", before: null, after: "100.64.0.1" }]).text).toBe(
      "hosts:\r\n  a:\r\n    ssh_host: x\r\n    tailscale_ip: 100.64.0.1\r\n    role: y\r\n",
    );
  });

  it("rejects an entry when the edit would change another host", () => {
    const text =
      "hosts:\n  a: &x\n    ssh_host: 192.0.2.1\n    tailscale_ip: 100.64.0.1\n  b: *x\n";
    const changes = [{ host: "a", before: "100.64.0.1", after: "100.64.0.2" }];
    expect(editAddresses(text, changes)).toEqual({ text, refused: ["a"] });
  });

  it("edits hosts that merge each other at once, and keeps inherited values", () => {
    const text =
      "hosts:\n  a: &a\n    ssh_host: 192.0.2.1\n  b:\n    <<: *a\n    ssh_host: 192.0.2.2\n  c:\n    <<: *a\n";
    const edited = editAddresses(text, [
      { host: "a", before: null, after: "100.64.0.1" },
      { host: "b", before: null, after: "100.64.0.2" },
    ]);
    expect(edited).toEqual({
      refused: [],
      text: "hosts:\n  a: &a\n    ssh_host: 192.0.2.1\n    tailscale_ip: 100.64.0.1\n  b:\n    <<: *a\n    ssh_host: 192.0.2.2\n    tailscale_ip: 100.64.0.2\n  c:\n    tailscale_ip: null\n    <<: *a\n",
    });
    expect(edited.diff("f.yaml")).toBe(
      [
        "--- f.yaml",
        "+++ f.yaml",
        "@@ -3,0 +4,1 @@ a",
        "+    tailscale_ip: 100.64.0.1",
        "@@ -6,0 +8,1 @@ b",
        "+    tailscale_ip: 100.64.0.2",
        "@@ -7,0 +10,1 @@ c",
        "+    tailscale_ip: null",
      ].join("\n"),
    );
  });

  it("keeps JSON valid, on one line or several", () => {
    const value = {
      hosts: {
        a: { ssh_host: "192.0.2.1", role: "x" },
        b: { ssh_host: "y", tailscale_ip: "100.64.0.9" },
        c: { ssh_host: "z", tailscale_ip: "100.64.0.3" },
      },
    };
    const wanted = structuredClone(value) as { hosts: Record<string, object> };
    Object.assign(wanted.hosts["a"] ?? {}, { tailscale_ip: "100.64.0.1" });
    Object.assign(wanted.hosts["b"] ?? {}, { tailscale_ip: "100.64.0.2" });
    Object.assign(wanted.hosts["c"] ?? {}, { tailscale_ip: null });
    for (const indent of [0, 2]) {
      const { text, refused } = editAddresses(JSON.stringify(value, null, indent), [
        { host: "a", before: null, after: "100.64.0.1" },
        { host: "b", before: "100.64.0.9", after: "100.64.0.2" },
        { host: "c", before: "100.64.0.3", after: null },
      ]);
      expect([JSON.parse(text), refused]).toEqual([wanted, []]);
    }
  });

  it("names all hosts of a changed line in the diff, also without a final newline", () => {
    const edited = editAddresses("hosts: {a: {ssh_host: x}, b: {ssh_host: y}}", [
      { host: "a", before: null, after: "100.64.0.1" },
      { host: "b", before: null, after: "100.64.0.2" },
    ]);
    expect(edited.diff("f").split("\n").slice(2)).toEqual([
      "@@ -1,1 +1,1 @@ a, b",
      "-hosts: {a: {ssh_host: x}, b: {ssh_host: y}}",
      "\\ No newline at end of file",
      "+hosts: {a: {ssh_host: x, tailscale_ip: 100.64.0.1}, b: {ssh_host: y, tailscale_ip: 100.64.0.2}}",
      "\\ No newline at end of file",
    ]);
  });

  it("reads the file a fixed number of times for any number of changes", () => {
    // This took minutes when the file was parsed once per host.
    const names = Array.from({ length: 1500 }, (_, index) => `n${index}`);
    const text = `hosts:\n${names.map((name) => `  ${name}:\n    ssh_host: ${name}.example\n`).join("")}`;
    const changes = names.map((host) => ({ host, before: null, after: "100.64.0.1" }));
    const edited = editAddresses(text, changes);
    expect([edited.refused, edited.text.match(/tailscale_ip/g)?.length]).toEqual([[], 1500]);
  });

  it("produces the wanted values and keeps comments, in any order of edits", async () => {
    const address = fc.option(fc.integer({ min: 1, max: 254 }).map((last) => `100.64.9.${last}`));
    await fc.assert(
      fc.property(fc.dictionary(fc.constantFrom("a", "b", "c", "d", "e"), address), (wanted) => {
        const changes = Object.entries(wanted).map(([host, after]) => ({
          host,
          before: null,
          after,
        }));
        const { text, refused } = editAddresses(FILE, changes);
        expect(refused).toEqual([]);
        const read = (from: string) =>
          parse(from) as { hosts: Record<string, Record<string, unknown>> };
        const expected = read(FILE).hosts;
        const found = read(text).hosts;
        for (const [host, after] of Object.entries(wanted)) {
          expect(found[host]?.["tailscale_ip"] ?? null).toBe(after);
          delete found[host]?.["tailscale_ip"];
          delete expected[host]?.["tailscale_ip"];
        }
        expect(found).toEqual(expected);
        expect(text.match(/#.*/g)).toEqual(FILE.match(/#.*/g));
      }),
    );
  });
});

describe("adoptDevices", () => {
  const text = `hosts:
  vast-1: {ssh_host: 203.0.113.1, status: ready, ringrift_path: /workspace/r/ai-service}
  old: {ssh_host: 203.0.113.2, status: retired}
`;
  const { fleet: known } = loadInventory(text, "f.yaml");

  it("adds entries for devices that joined by themselves; a second run finds no change", () => {
    if (!known) throw new Error("no fleet");
    const devices = [
      device("vast-4711003", "100.64.0.3"),
      device("gpu-9", "100.64.0.9"),
      device("gpu-9", "100.64.0.10", { name: "gpu-9-1.example.ts.net" }),
      device("old", "100.64.0.4"),
      device("away", "100.64.0.5", { isConnected: false }),
    ];
    const added = adoptDevices(devices, known);
    const after = addHosts(text, added) ?? "";
    expect(after).toBe(`${text}  vast-4711003:
    ssh_host: 100.64.0.3
    vast_instance_id: 4711003
    ringrift_path: /workspace/r/ai-service
    status: ready
    p2p_enabled: false
  gpu-9:
    ssh_host: 100.64.0.9
    status: ready
    p2p_enabled: false
`);
    const next = loadInventory(after, "f.yaml").fleet;
    const hosts = new Map(
      [...(next?.hosts ?? [])].map(([name, one]) => [name, one.tailnetAddress]),
    );
    const matching = matchDevices(hosts, devices.slice(0, 2), ["tag:vast-nodes"]);
    expect([matching.changes, matching.unclaimed]).toEqual([[], []]);
  });
});

describe("fleet sync tailscale", () => {
  const folder = mkdtempSync(join(tmpdir(), "fleet-sync-"));
  afterAll(() => rmSync(folder, { recursive: true }));
  const host = (name: string, address: string) =>
    `  ${name}: {ssh_host: 203.0.113.1, tailscale_ip: ${address}, status: ready, p2p_enabled: true, ringrift_path: ~/r}\n`;
  const sync = async (outputs: object) => {
    writeFileSync(
      join(folder, "f.yaml"),
      `p2p_voters: [a]\nhosts:\n${host("a", "100.64.0.1")}${host("b", "100.64.0.2")}`,
    );
    writeFileSync(join(folder, "o.json"), JSON.stringify(outputs));
    return await fleet(["sync", "tailscale", "--file", "f.yaml", "--from", "o.json"], "", folder);
  };
  const tailnet = (address: string) => ({
    tailnet: { name: null, addresses: [address], tags: [] },
  });

  it("reports nothing as current when it knows no device", async () => {
    expect(await sync({ hosts: { a: {} } })).toEqual({
      code: 1,
      stdout: "",
      stderr: "fleet: o.json lists no device, so it cannot be compared with f.yaml\n",
    });
    expect(await sync({ hosts: { a: tailnet("100.64.0.1") } })).toEqual({
      code: 0,
      stdout:
        "no device is known for b: they may not have joined yet\nf.yaml: every other tailnet address is current\n",
      stderr: "",
    });
    expect(
      (await sync({ hosts: { a: tailnet("100.64.0.1"), b: tailnet("100.64.0.2") } })).stdout,
    ).toBe("f.yaml: every tailnet address is current\n");
  });
});
