import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readInstances } from "../../cli/shared/providerLists/readList";
import { decideInstances, type DecisionOptions } from "../../cli/sync/decideInstances";
import { editEntries } from "../../cli/sync/editEntries";
import { addHosts } from "../../cli/sync/newHosts";
import { planTunnels } from "../../components/features/tunnels/plan";
import { loadInventory } from "../../hosts/inventory";
import { deviceName } from "../../hosts/plan/deviceName";
import { fleet } from "./inProcess";

const OPTIONS: DecisionOptions = { today: "2026-12-01", unlisted: undefined, enable: false };

/** The inventory after a sync with Vast.ai's list. */
function sync(text: string, machines: object[], options: Partial<DecisionOptions> = {}) {
  const inventory = loadInventory(text, "f.yaml").fleet;
  if (!inventory) throw new Error("no fleet");
  const list = readInstances("vast", JSON.stringify(machines), "list");
  const decision = decideInstances("vast", inventory, list, { ...OPTIONS, ...options });
  const edited = editEntries(text, decision.changes);
  return { ...decision, ...edited, text: addHosts(edited.text, decision.added) };
}

const running = (id: number, port: number, address = "203.0.113.7") => ({
  id,
  actual_status: "running",
  public_ipaddr: address,
  ports: { "22/tcp": [{ HostPort: `${port}` }] },
  ssh_host: "ssh4.example.com",
  ssh_port: 31000 + (id % 100),
});

const FILE = `# The fleet.
hosts:
  vast-a:   # the first
    ssh_host: 203.0.113.7
    ssh_port: 40001   # moves
    vast_instance_id: '4711001'
    provider_scope: ours
    status: "ready"
    note: 'has the "big" disk'
    ringrift_path: /workspace/r/ai-service
  vast-b:
      ssh_host: 203.0.113.7
      ssh_port: 40002
      vast_instance_id: 4711002
      provider_scope: ours
      ringrift_path: /workspace/r/ai-service

  # not ours to touch
  home: {ssh_host: 192.0.2.1, status: ready}
# the end
`;
const MARK = "on 2026-12-01 (fleet sync)";

describe("fleet sync with a provider's list", () => {
  it("changes nothing when the list matches the file", () => {
    const same = sync(FILE, [running(4711001, 40001), running(4711002, 40002)]);
    expect([same.text, same.changes]).toEqual([FILE, []]);
  });

  it("updates a changed SSH address, by the path of the entry", () => {
    const moved = [running(4711001, 40009, "203.0.113.9"), running(4711002, 40002)];
    expect(sync(FILE, moved).text).toBe(
      FILE.replace("203.0.113.7", "203.0.113.9").replace("40001 ", "40009 "),
    );
    const proxied = FILE.replace("203.0.113.7", "ssh9.example.com");
    expect(sync(proxied, moved).text).toBe(
      proxied.replace("ssh9", "ssh4").replace("40001 ", "31001 "),
    );
    // Addresses that are not the provider's stay unchanged.
    for (const own of ["100.64.0.7", "gpu-1.example.net", "10.0.0.7"]) {
      const text = FILE.replace("203.0.113.7", own);
      expect(sync(text, moved).text).toBe(text);
    }
  });

  it("keeps ID, number, tunnel and tailnet device of a moved machine", () => {
    const tunnels = { zone: "example.com", hostname: "{node}.{zone}", entry: "p2p", access: null };
    const nodeOf = (text: string) => {
      const options = { paths: { inboundPort: 8779 }, tailnet: true, tunnels };
      const { plan } = loadInventory(text, "f.yaml", options);
      const host = plan?.hosts.get("vast-a");
      if (!plan || host?.action !== "deploy") throw new Error(host?.reason);
      const { name, number, loopback, connection, environment } = host;
      const tunnel = planTunnels(plan, tunnels).nodes.get(name);
      return {
        at: connection.host,
        node: [name, number, loopback, environment, tunnel, deviceName(name)],
      };
    };
    const enabled = FILE.replace('"ready"', '"ready"\n    p2p_enabled: true');
    const before = nodeOf(enabled);
    const machines = [running(4711001, 41234, "198.51.100.9"), running(4711002, 40002)];
    const moved = sync(enabled, machines);
    const after = nodeOf(moved.text ?? "");
    expect([before.at, after.at]).toEqual(["203.0.113.7", "198.51.100.9"]);
    expect(after.node).toEqual(before.node);
    expect(after.node[4]).toMatchObject({ hostname: "vast-a.example.com" });
  });

  it("marks stopped and missing machines, and removes the mark when they run again", () => {
    const stopped = { id: 4711001, actual_status: "stopped" };
    const marked = sync(FILE, [stopped]).text ?? "";
    expect(marked).toBe(
      FILE.replace('"ready"', '"stopped"')
        .replace("disk'", `disk; seen stopped at Vast.ai ${MARK}'`)
        .replace(
          "4711002\n",
          `4711002\n      status: terminated\n      note: seen gone at Vast.ai ${MARK}\n`,
        ),
    );
    expect(sync(marked, [stopped], { today: "2026-12-05" }).text).toBe(marked);
    const back = sync(marked, [running(4711001, 40001), running(4711002, 40002)]);
    expect(back.text?.replace("      p2p_key_generation: 2\n", "")).toBe(
      FILE.replace("4711002\n", "4711002\n      status: ready\n"),
    );
    expect(back.changes.map(({ reason }) => reason)).toEqual([
      "it runs again",
      "it runs again, it gets a new certificate",
    ]);
  });

  it("raises the generation each time a host returns from terminated, also as a stopped one", () => {
    const [first, second] = [running(4711001, 40001), running(4711002, 40002)];
    const stopped = { id: 4711002, actual_status: "stopped" };
    let text = FILE;
    const generations = [[], [second], [], [stopped], [second]].map((listed) => {
      text = sync(text, [first, ...listed]).text ?? "";
      return loadInventory(text, "f.yaml").fleet?.hosts.get("vast-b")?.keyGeneration;
    });
    expect(generations).toEqual([undefined, 2, 2, 3, 3]);
  });

  it("leaves a host that was disabled by hand unchanged, and warns that its machine still runs", () => {
    const retired = FILE.replace('"ready"', '"retired"');
    const same = sync(retired, [running(4711001, 40001), running(4711002, 40002)]);
    expect([same.text, same.remarks]).toEqual([
      retired,
      ["vast-a: is retired in the file, but still runs"],
    ]);
    expect(sync(retired, [running(4711002, 40002)]).text).toBe(retired);
  });

  it("marks no host when the list is incomplete or has none of the file's hosts", () => {
    const other = sync(FILE, []);
    expect([other.text, other.unlisted]).toEqual([FILE, ["vast-a", "vast-b"]]);
    expect(sync(FILE, [], { unlisted: "mark" }).changes).toHaveLength(2);
    const partly = sync(FILE, [running(4711001, 40001), {}]);
    expect([partly.text, partly.unlisted]).toEqual([FILE, ["vast-b"]]);
    expect(sync(FILE, [running(4711001, 40001)], { unlisted: "keep" }).text).toBe(FILE);
  });

  it("matches a machine by address when the file has no ID, and records the ID", () => {
    const nameless = FILE.replace("      vast_instance_id: 4711002\n", "");
    const told = sync(nameless, [running(4711001, 40001), running(4711002, 40002)]);
    expect(told.text).toBe(FILE);
  });

  it("matches a server by name when the file has that as its ID, and marks none as gone by name", () => {
    const host = (name: string, id: string, address: string) =>
      `  ${name}: {ssh_host: ${address}, hetzner_id: ${id}, status: ready}\n`;
    const text = `hosts:\n${host("a", "cpu-a", "198.51.100.1")}${host("b", "cpu-b", "198.51.100.2")}${host("c", "43", "198.51.100.3")}`;
    const inventory = loadInventory(text, "f.yaml").fleet;
    if (!inventory) throw new Error("no fleet");
    const server = { id: 42, name: "cpu-a", status: "running" };
    const moved = { ...server, public_net: { ipv4: { ip: "198.51.100.9" } } };
    const list = readInstances("hetzner", JSON.stringify([moved]), "list");
    const decision = decideInstances("hetzner", inventory, list, { ...OPTIONS, unlisted: "mark" });
    expect(decision.changes).toMatchObject([
      { host: "a", values: { ssh_host: "198.51.100.9" } },
      { host: "c", values: { status: "terminated" } },
    ]);
    expect(decision.remarks).toEqual([
      "b: no machine of the list has its address; add hetzner_id to its entry",
    ]);
  });

  it("matches a Lambda machine that joined by itself by its address, which is its name", () => {
    const text = `hosts:\n  lambda-198-51-100-6: {ssh_host: 100.64.0.9, status: ready}\n  lambda-198-51-100-7: {ssh_host: 198.51.100.7, status: ready}\n`;
    const inventory = loadInventory(text, "f.yaml").fleet;
    if (!inventory) throw new Error("no fleet");
    const data = ["198.51.100.6", "198.51.100.8"].map((ip, index) => ({
      id: `0a1b${index}`,
      ip,
      status: "active",
    }));
    const list = readInstances("lambda", JSON.stringify({ data }), "list");
    const { changes, added } = decideInstances("lambda", inventory, list, {
      ...OPTIONS,
      unlisted: "mark",
    });
    expect(changes.map(({ host, reason }) => [host, reason])).toEqual([
      ["lambda-198-51-100-7", "Lambda does not list it any more"],
    ]);
    expect([...added]).toEqual([
      [
        "lambda-198-51-100-8",
        { ssh_host: "198.51.100.8", ssh_user: "ubuntu", status: "ready", p2p_enabled: "false" },
      ],
    ]);
  });

  it("proposes new machines with the values that hosts of the provider share", () => {
    const all = [running(4711001, 40001), running(4711002, 40002), running(4711003, 40003)];
    const entry = (enabled: boolean) => `  vast-4711003:
    ssh_host: 203.0.113.7
    ssh_port: 40003
    vast_instance_id: 4711003
    ringrift_path: /workspace/r/ai-service
    status: ready
    p2p_enabled: ${enabled}
    provider_scope: ours
`;
    const extended = sync(FILE, all).text ?? "";
    expect(extended).toBe(FILE.replace("# the end", `${entry(false)}# the end`));
    expect(sync(extended, all).text).toBe(extended);
    expect(sync(FILE, all, { enable: true }).text).toContain(entry(true));
    expect(sync(FILE, [...all.slice(0, 2), { id: 9, actual_status: "loading" }]).text).toBe(FILE);
  });

  it("updates all values of a host or none, and keeps line endings and JSON", () => {
    // The second host is an alias of the first one's entry, so the entry must not change.
    const shared = `hosts:\n  vast-a: &a\n    ssh_host: 203.0.113.7\n    ssh_port: 40001\n    vast_instance_id: 4711001\n  b: *a\n`;
    const moved = [running(4711001, 40009, "203.0.113.9")];
    const half = editEntries(shared, [
      { host: "vast-a", reason: "", values: { ssh_host: "203.0.113.9", ssh_port: "40009" } },
    ]);
    expect(half).toEqual({ text: shared, refused: ["vast-a"] });
    const windows = FILE.replaceAll("\n", "\r\n");
    const [first] = moved;
    expect(sync(windows, [first ?? {}, running(4711002, 40002), running(9999999, 1)]).text).toBe(
      sync(FILE, [first ?? {}, running(4711002, 40002), running(9999999, 1)]).text?.replaceAll(
        "\n",
        "\r\n",
      ),
    );
    const host = { ssh_host: "203.0.113.7", ssh_port: 40001, vast_instance_id: "4711001" };
    const provider_scope = "account-4711001";
    const json = JSON.stringify({ hosts: { "vast-a": host } });
    const after = sync(json, [...moved, running(4711002, 40002)]).text ?? "";
    expect(JSON.parse(after)).toEqual({
      hosts: {
        "vast-a": { ...host, ssh_host: "203.0.113.9", ssh_port: 40009, provider_scope },
        "vast-4711002": {
          ssh_host: "203.0.113.7",
          ssh_port: 40002,
          vast_instance_id: 4711002,
          status: "ready",
          p2p_enabled: false,
          provider_scope,
        },
      },
    });
  });
});

describe("fleet sync vast", () => {
  const folder = mkdtempSync(join(tmpdir(), "fleet-rentals-"));
  afterAll(() => rmSync(folder, { recursive: true }));
  const SECRET = "planted-value";

  it("shows a diff that git applies, writes the same changes, and then finds none", async () => {
    const path = join(folder, "f.yaml");
    writeFileSync(path, FILE);
    const machines = [running(4711001, 40009), running(4711003, 40003)];
    const list = JSON.stringify(machines.map((one) => ({ ...one, extra_env: { SECRET } })));
    const run = (...args: string[]) =>
      fleet(["sync", "vast", "--file", "f.yaml", "--from", "-", ...args], list, folder);
    const shown = await run("--dry-run");
    expect([shown.code, readFileSync(path, "utf8")]).toEqual([1, FILE]);
    expect(shown.stderr).toMatch(/^vast-a: its SSH address has moved$/m);
    const written = await run("--write", "--json");
    expect(written.code).toBe(0);
    expect(JSON.parse(written.stdout)).toMatchObject({ written: true, refused: [] });
    const after = readFileSync(path, "utf8");
    writeFileSync(path, FILE);
    execFileSync("git", ["apply", "-"], { cwd: folder, input: shown.stdout });
    expect(readFileSync(path, "utf8")).toBe(after);
    expect(await run()).toMatchObject({ code: 0, stdout: "" });
    expect(JSON.stringify([shown, written])).not.toContain(SECRET);
  });

  it("rejects an empty list, and leaves the file unchanged", async () => {
    writeFileSync(join(folder, "f.yaml"), FILE);
    const args = ["sync", "vast", "--file", "f.yaml", "--from", "-", "--write"];
    expect(await fleet(args, "", folder)).toMatchObject({ code: 2, stdout: "" });
    expect(readFileSync(join(folder, "f.yaml"), "utf8")).toBe(FILE);
  });
});
