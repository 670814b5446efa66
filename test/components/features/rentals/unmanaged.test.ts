import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import {
  describeUnmanaged,
  unmanagedNodes,
} from "../../../../components/features/rentals/unmanaged";
import { loadInventory } from "../../../../hosts/inventory";

const FILE = `hosts:
  vast-1: {ssh_host: 203.0.113.7, ssh_port: 40001, ringrift_path: /workspace/r/ai-service, status: ready, p2p_enabled: true}
  off: {ssh_host: 192.0.2.1, p2p_enabled: false}
`;
const { fleet } = loadInventory(FILE, "f.yaml");
if (!fleet) throw new Error("no fleet");
const seen = (...unmanaged: { name: string; address: string | null }[]) =>
  new Map([
    ["h1", { unmanaged }],
    ["h2", undefined],
  ]);

it("prints an entry for each unknown node that can be pasted", () => {
  const found = unmanagedNodes(
    seen(
      { name: "vast-4711003", address: "100.64.0.9" },
      { name: "runpod-12e4567", address: null },
      { name: "off", address: null },
      { name: "a b; rm", address: null },
    ),
    fleet,
  );
  expect(found.map(({ node }) => node)).toEqual(["runpod-12e4567", "vast-4711003"]);
  const entries = found.map(({ entry }) => parse(entry.replace(": ", ":\n  ")) as object);
  expect(entries).toEqual([
    {
      "runpod-12e4567": {
        ssh_host: "ADDRESS",
        runpod_id: "12e4567",
        status: "ready",
        p2p_enabled: true,
      },
    },
    {
      "vast-4711003": {
        ssh_host: "100.64.0.9",
        vast_instance_id: 4711003,
        status: "ready",
        p2p_enabled: true,
        ringrift_path: "/workspace/r/ai-service",
      },
    },
  ]);
  const pasted = loadInventory(`${FILE}  ${found[1]?.entry ?? ""}\n`, "f.yaml");
  expect(pasted.plan?.hosts.get("vast-4711003")?.action).toBe("deploy");
  expect(found.map(describeUnmanaged)[1]).toContain("fleet sync vast --write --enable");
});

it("derives Lambda's public address from the machine's own name", () => {
  const [found] = unmanagedNodes(
    seen({ name: "lambda-203-0-113-9", address: "100.64.0.9" }),
    fleet,
  );
  expect(found?.entry).toBe(
    "lambda-203-0-113-9: { ssh_host: 203.0.113.9, ssh_user: ubuntu, status: ready, p2p_enabled: true }",
  );
});

it("reports nothing when every node is in the inventory", () => {
  expect(unmanagedNodes(seen({ name: "vast-1", address: null }), fleet)).toEqual([]);
});

it("finds nodes that a host hears and its list does not have, with the address of their device", () => {
  const folder = mkdtempSync(join(tmpdir(), "unmanaged-"));
  mkdirSync(join(folder, "paths"));
  writeFileSync(join(folder, "paths", "nodes.json"), '{"nodes": {"vast-1": {}}}');
  const program = `
import json, sys
sys.path.insert(0, sys.argv[1])
from agent.facts import unmanaged
from agent.tailnet import tailnet
unmanaged.BASE = sys.argv[2]
tailnet.ask = lambda *words: {"Peer": {"key": {"HostName": "Vast-2", "TailscaleIPs": ["100.64.0.2"]}}}
peers = {"vast-2": {"seconds_since_heartbeat": 14}, "vast-7": {"seconds_since_heartbeat": 120}}
print(json.dumps(unmanaged.find(["vast-1", "vast-2", "vast-3", "vast-7"], peers)))`;
  const payload = join(__dirname, "../../../../payload");
  const printed = execFileSync("python3", ["-IBc", program, payload, folder], { encoding: "utf8" });
  rmSync(folder, { recursive: true });
  expect(JSON.parse(printed)).toEqual([
    { name: "vast-2", address: "100.64.0.2" },
    { name: "vast-3", address: null },
  ]);
});
