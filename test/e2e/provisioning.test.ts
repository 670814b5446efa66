import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseDocument, type YAMLMap } from "yaml";
import { hashNumber, loopbackAddress } from "../../hosts/plan/number";
import { machineFacts, whyNoLab } from "../../lab/fleet/machineCheck";
import { until } from "../../lab/fleet/until";
import { Cuts, tailnet } from "./cuts";
import { LabFleet } from "./labFleet";
import { startWithUserData } from "./cloudInit";
import { addContainer, MeshLab } from "./meshLab";
import { type LabFiles, smallLab } from "./smallLab";
import { isSoak } from "./soak";

// Machines without any login: they have the start script, its variables as the provider sets them, and a checkout.
// The fleet starts with p2p:identity both, for a script from before identities, and then runs at required.
const why = whyNoLab(machineFacts());
const onLab = why === null ? describe : describe.skip;
const title = why === null ? "machines that start by themselves" : `machines (skipped: ${why})`;
jest.setTimeout(1_800_000);

/** Limit in seconds from a machine's start to a healthy node that the voter knows. */
const MOST_SECONDS = 120;
const [FIRST, SECOND] = ["c2", "n1"] as const;
/** Number of containers that start in the same second; 20 in `npm run test:soak`. */
const AT_ONCE = isSoak ? 20 : 2;
const MANY = Array.from({ length: AT_ONCE }, (_, index) => `m${index + 1}`);
/** Machines with systemd and cloud-init, by host. Lambda's machines are identified only by their host name. */
const MACHINES = {
  u1: { provider: "vultr", id: "0b7c2a5e-9d1f-4c3e-8a6b-5f2d1e0c9b8a", user: "root" },
  u2: { provider: "hetzner", id: "42712003", user: "root" },
  u3: { provider: "lambda", id: "203-0-113-7", user: "ubuntu" },
  u4: { provider: "aws", id: "i-0abc1234def567890", user: "root" },
} as const;
const VIRTUAL = Object.entries(MACHINES);
const PROVIDERS = ["vast", ...VIRTUAL.map(([, { provider }]) => provider)];

onLab(title, () => {
  const folder = mkdtempSync(join(tmpdir(), "self-"));
  let fleet: LabFleet;
  let mesh: MeshLab;
  let script: string;
  let variables: string;
  let oldScript: string;

  const command = async (...words: string[]): Promise<string> => {
    const { stdout, stderr } = await fleet.command(...words);
    if (stdout === "") throw new Error(`fleet ${words.join(" ")}: ${stderr}`);
    return stdout;
  };

  beforeAll(async () => {
    const files = smallLab(folder, { hosts: ["h1", FIRST], voters: ["h1"], volumes: [FIRST] });
    for (const [index, name] of [SECOND, ...MANY].entries())
      addContainer(files, name, `10.77.0.${40 + index}`, { p2p_enabled: false });
    for (const [index, [name, { user }]] of isSoak ? VIRTUAL.entries() : [])
      addMachine(files, name, `10.77.0.${90 + index}`, user);
    fleet = await LabFleet.up({ ...files, with: ["tailnet", "cloudflare"] });
    mesh = new MeshLab(fleet, ["h1"], ["h1"]);
    const path = fleet.get(["hosts", FIRST, "ringrift_path"]);
    fleet.edit(["hosts", FIRST, "p2p_enabled"], false);
    fleet.edit(["p2p_discovery", "methods"], ["tailscale", "cloudflare"]);
    await fleet.setSecret("p2p:fleetSecret", "planted-fleet-secret-of-the-lab");
    fleet.configure("p2p:paths", { enabled: true });
    const own = fleet.config<object>("p2p:tailnet");
    const each = <T>(keyOf: (provider: string) => string, value: T) =>
      Object.fromEntries(PROVIDERS.map((provider) => [keyOf(provider), value]));
    const classes = each((provider) => `${provider}-nodes`, { days: 30 });
    fleet.configure("p2p:tailnet", { ...own, classes });
    const checkout = { ringrift_path: fleet.get(["hosts", "h1", "ringrift_path"]) };
    fleet.configure("p2p:selfProvisioning", {
      ...each((provider) => provider, checkout),
      vast: { ringrift_path: path },
    });
    oldScript = await command("outputs", "--format", "onstart", "--provider", "vast");
    await fleet.setSecret("p2p:identitySecret", "planted-identity-secret-of-the-lab-fleet");
    fleet.configure("p2p:identity", "both");
    await fleet.mustUp();
    script = await command("outputs", "--format", "onstart", "--provider", "vast");
    variables = await command("outputs", "--format", "onstart-env", "--provider", "vast");
  });
  afterAll(async () => {
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true, force: true });
  });

  /** Starts a container as the provider does. */
  const start = async (host: string, id: string, text = script): Promise<void> => {
    const inside = (script_: string, input = "") =>
      fleet.lab.inside(host, ["sh", "-c", script_], { input });
    await inside("cat > /root/onstart.sh", text);
    const run =
      "umask 077; cat > /run/variables; set -a; . /run/variables; set +a; rm /run/variables; exec sh /root/onstart.sh > /dev/null 2>&1";
    const { code, stderr } = await inside(run, `CONTAINER_ID=${id}\n${variables}`);
    if (code !== 0) throw new Error(stderr);
  };
  /** Seconds until the node is healthy and the voter hears from it. */
  const joined = async (host: string, id: string, provider = "vast"): Promise<number> => {
    const began = Date.now();
    const node = `${provider}-${id}`;
    const isNode = async () => {
      const own = await mesh.get<{ node_id: string }>(host, "http://127.0.0.1:8770/health");
      return own?.node_id === node && (await mesh.status("h1"))?.all_peers[node]?.is_alive;
    };
    if (!(await until(async () => Boolean(await isNode()), 600_000, 500)))
      throw new Error(
        (await fleet.lab.inside(host, ["sh", "-c", "tail -n 40 /var/log/p2p-*.log"])).stdout,
      );
    const seconds = Math.round((Date.now() - began) / 1000);
    process.stdout.write(`self-provisioning: ${node} on ${host} after ${seconds} s\n`);
    return seconds;
  };
  const device = async (host: string): Promise<string | undefined> => {
    const { stdout } = await fleet.lab.inside(host, ["tailscale", "status", "--json"]);
    // There is no output before tailscaled runs, and no id before the device has joined.
    return stdout === ""
      ? undefined
      : (JSON.parse(stdout) as { Self: { ID: string } }).Self.ID || undefined;
  };

  const secretFiles = async (host: string): Promise<string> =>
    (await fleet.lab.inside(host, ["ls", "/etc/ringrift"])).stdout;
  const logs = (host: string, text: string) => {
    const log = () => fleet.lab.inside(host, ["cat", "/var/log/p2p-node.log"]);
    return until(async () => (await log()).stdout.includes(text), 120_000, 1_000);
  };

  it("serves a script from before identities with both, and refuses it with required", async () => {
    await start(FIRST, "4711002", oldScript);
    await joined(FIRST, "4711002");
    expect(await secretFiles(FIRST)).toContain("fleet-secret\n");
    expect(await secretFiles(FIRST)).not.toMatch(/identity|join|issuer/);
    await fleet.lab.recreate(FIRST);
    fleet.configure("p2p:identity", "required");
    expect(await fleet.mustUp()).toContain("replace the start scripts");
    await start(FIRST, "4711002", oldScript);
    expect(await logs(FIRST, "HTTP Error 410")).toBe(true);
    await fleet.lab.recreate(FIRST);
  });

  it("is healthy, connected, and listed by fleet status with its entry within two minutes", async () => {
    await start(FIRST, "4711003");
    expect(await joined(FIRST, "4711003")).toBeLessThanOrEqual(MOST_SECONDS);
    const peer = (await mesh.status("h1"))?.all_peers["vast-4711003"];
    expect(peer?.host).toBe(loopbackAddress(hashNumber("vast-4711003")));
    expect(await secretFiles(FIRST)).toContain("node-identity.pem\n");
    expect(await secretFiles(FIRST)).not.toMatch(/fleet-secret|join|issuer/);
    // The node may join the mesh through its tunnel before it has a tailnet address.
    let unmanaged: { node: string; entry: string }[] = [];
    const named = async () => {
      const status = JSON.parse(await command("status", "--json", fleet.lab.inventory)) as {
        unmanaged: typeof unmanaged;
      };
      unmanaged = status.unmanaged.filter(({ node }) => node === "vast-4711003");
      return unmanaged[0]?.entry.includes("ssh_host: 100.") === true;
    };
    await until(named, 120_000, 1_000);
    expect(unmanaged).toEqual([
      {
        node: "vast-4711003",
        entry: expect.stringMatching(
          /^vast-4711003: \{ ssh_host: 100\.[\d.]+, vast_instance_id: 4711003, /,
        ) as string,
      },
    ]);
    const { stdout, stderr } = await fleet.pulumi("preview");
    expect(stdout + stderr).toContain("vast-4711003 is unmanaged");
  });

  if (isSoak)
    it("returns on an empty disk as the same node and the same device", async () => {
      const before = await device(FIRST);
      expect(before).toBeDefined();
      const address = async () => (await mesh.status("h1"))?.all_peers["vast-4711003"]?.host;
      const known = await address();
      await fleet.lab.recreate(FIRST);
      await start(FIRST, "4711003");
      expect(await joined(FIRST, "4711003")).toBeLessThanOrEqual(MOST_SECONDS);
      expect(await address()).toBe(known);
      expect(await until(async () => (await device(FIRST)) === before, 60_000)).toBe(true);
    });

  it("joins through the entry while the tailnet is unreachable, and joins the tailnet later", async () => {
    const cuts = new Cuts(fleet.lab, "h1");
    const at = cuts.address(SECOND);
    await cuts.set(...tailnet({ from: at }), ...tailnet({ to: at }));
    await start(SECOND, "4711004");
    await joined(SECOND, "4711004");
    expect((await mesh.summary(SECOND))?.watched["h1"]?.active).toBe("cloudflare");
    expect(await device(SECOND)).toBeUndefined();
    await cuts.set();
    // The device then joins the tailnet without further action.
    expect(await until(async () => (await device(SECOND)) !== undefined, 300_000, 1_000)).toBe(
      true,
    );
  });

  it(`is unique: ${AT_ONCE} machines at once are as many nodes and devices`, async () => {
    const ids = MANY.map((_, index) => `${4_712_000 + index}`);
    await Promise.all(MANY.map((host, index) => start(host, ids[index] ?? "")));
    await Promise.all(MANY.map((host, index) => joined(host, ids[index] ?? "")));
    const peers = (await mesh.status("h1"))?.all_peers ?? {};
    const addresses = ids.map((id) => peers[`vast-${id}`]?.host);
    expect(addresses).toEqual(ids.map((id) => loopbackAddress(hashNumber(`vast-${id}`))));
    expect(new Set(addresses).size).toBe(AT_ONCE);
    const devices = async () =>
      new Set((await Promise.all(MANY.map(device))).filter((id) => id !== undefined)).size;
    expect(await until(async () => (await devices()) === AT_ONCE, 300_000, 1_000)).toBe(true);
  });

  if (isSoak)
    it("accepts machines with cloud-init that have only their user data, also after a reboot", async () => {
      await Promise.all(
        VIRTUAL.map(async ([host, { provider, id }]) => {
          const userData = await command("outputs", "--format", "onstart", "--provider", provider);
          await startWithUserData(fleet.lab, host, { id, hostname: id, userData });
        }),
      );
      const all = VIRTUAL.map(([host, { provider, id }]) => joined(host, id, provider));
      for (const seconds of await Promise.all(all))
        expect(seconds).toBeLessThanOrEqual(MOST_SECONDS);
      const [first] = VIRTUAL;
      if (!first) throw new Error("no machine");
      const [host, { provider, id }] = first;
      expect(await until(async () => (await device(host)) !== undefined, 300_000, 1_000)).toBe(
        true,
      );
      const before = await device(host);
      await fleet.lab.restart(host);
      await joined(host, id, provider);
      expect(await until(async () => (await device(host)) === before, 60_000, 1_000)).toBe(true);
      const log = await fleet.lab.inside(host, ["cat", "/var/log/p2p-node.log"]);
      expect(log.stdout).toBe(`${provider}-${id} is a node, and systemd runs it\n`);
    });

  it("is adopted while its daemon runs, and then gets work; a retired guest is cut off", async () => {
    const [host = ""] = MANY;
    const entry = (fleet.get(["hosts", host]) as YAMLMap).toJSON() as Record<string, unknown>;
    const began = await fleet.startedAt(host);
    fleet.edit(["hosts", host], undefined);
    const adopted = { ...entry, vast_instance_id: 4_712_000, p2p_enabled: true };
    fleet.edit(["hosts", "vast-4712000"], adopted);
    // The same run retires another guest.
    fleet.edit(["hosts", "vast-4711004"], { ssh_host: "192.0.2.4", status: "retired" });
    const voter = `http://${loopbackAddress(hashNumber("h1"))}:8770/health`;
    expect(await mesh.get(SECOND, voter)).toMatchObject({ node_id: "h1" });
    await fleet.mustUp();
    const isCutOff = async () =>
      (await mesh.get<{ node_id?: string }>(SECOND, voter))?.node_id !== "h1";
    expect(await until(isCutOff, 30_000, 500)).toBe(true);
    expect([began === null, await fleet.startedAt(host)]).toEqual([false, began]);
    const log = `${String(entry["ringrift_path"])}/logs/p2p_orchestrator.log`;
    const has = async () => {
      const { stdout } = await fleet.lab.inside(host, ["cat", log]);
      return stdout.includes('"POST /start_job HTTP/1.1" 200');
    };
    expect(await until(has, 180_000, 1_000)).toBe(true);
  });

  it("leaves no secret in a command line or in a file that others can read", async () => {
    const secrets = variables.match(/[0-9a-f]{64}|tskey-auth-\w+-\w+/g) ?? [];
    expect(secrets.length).toBeGreaterThanOrEqual(2);
    const look =
      "cat > /run/needles; cat /proc/[0-9]*/cmdline /var/log/*.log /root/onstart.sh | grep -aFf /run/needles; rm /run/needles";
    const { stdout } = await fleet.lab.inside(FIRST, ["sh", "-c", look], {
      input: `${secrets.join("\n")}\nplanted-fleet-secret\n`,
    });
    expect(stdout).toBe("");
  });
});

/** A machine like the voter that is not in the stack. */
function addMachine(files: LabFiles, name: string, address: string, user: string): void {
  const edit = (path: string, key: readonly string[], changes: object) => {
    const document = parseDocument(readFileSync(path, "utf8"));
    const like = document.toJS() as Record<string, Record<string, object>>;
    const model = key.length === 0 ? like["h1"] : like[key[0] ?? ""]?.["h1"];
    document.setIn([...key, name], { ...model, ...changes });
    writeFileSync(path, document.toString({ lineWidth: 0 }));
  };
  const entry = { ssh_host: address, ssh_user: user, p2p_enabled: false };
  edit(files.inventory, ["hosts"], entry);
  edit(files.machines, [], {});
}
