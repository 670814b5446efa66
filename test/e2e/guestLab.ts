/** A lab with one voter, and machines without any login that become nodes by the start script. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseDocument } from "yaml";
import { hashNumber, loopbackAddress } from "../../hosts/plan/number";
import { until } from "../../lab/fleet/until";
import { LabFleet } from "./labFleet";
import { addContainer, MeshLab } from "./meshLab";
import { type LabFiles, smallLab } from "./smallLab";

/** Limit in seconds from a machine's start to a healthy node that the voter knows. */
export const MOST_SECONDS = 120;
/** This container has a volume. */
export const FIRST = "c2";

interface Guests {
  /** These containers are booted beside `FIRST`. */
  readonly containers: readonly string[];
  /** These machines have systemd and cloud-init. */
  readonly machines?: Readonly<Record<string, { provider: string; user: string }>>;
}

export class GuestLab {
  /** These two are set once the lab has booted. */
  fleet!: LabFleet;
  mesh!: MeshLab;
  /** The provider sets these variables for a container's start script. */
  variables = "";
  private script = "";
  private readonly folder = mkdtempSync(join(tmpdir(), "self-"));

  constructor(private readonly guests: Guests) {}

  /** Boots the lab, and leaves the first `up` to `converge`. */
  async boot(): Promise<void> {
    const { containers, machines = {} } = this.guests;
    const providers = ["vast", ...Object.values(machines).map(({ provider }) => provider)];
    const files = smallLab(this.folder, { hosts: ["h1", FIRST], voters: ["h1"], volumes: [FIRST] });
    for (const [index, name] of containers.entries())
      addContainer(files, name, `10.77.0.${40 + index}`, { p2p_enabled: false });
    for (const [index, [name, { user }]] of Object.entries(machines).entries())
      addMachine(files, name, `10.77.0.${90 + index}`, user);
    this.fleet = await LabFleet.up({ ...files, with: ["tailnet", "cloudflare"] });
    this.mesh = new MeshLab(this.fleet, ["h1"], ["h1"]);
    const path = this.fleet.get(["hosts", FIRST, "ringrift_path"]);
    this.fleet.edit(["hosts", FIRST, "p2p_enabled"], false);
    this.fleet.edit(["p2p_discovery", "methods"], ["tailscale", "cloudflare"]);
    // The only voter has no spare vote with which it could restart for an adopted host.
    this.fleet.configure("p2p:onboarding", "manual");
    const own = this.fleet.config<object>("p2p:tailnet");
    const each = <T>(keyOf: (provider: string) => string, value: T) =>
      Object.fromEntries(providers.map((provider) => [keyOf(provider), value]));
    const classes = each((provider) => `${provider}-nodes`, { days: 30 });
    this.fleet.configure("p2p:tailnet", { ...own, classes });
    const checkout = { ringrift_path: this.fleet.get(["hosts", "h1", "ringrift_path"]) };
    this.fleet.configure("p2p:selfProvisioning", {
      ...each((provider) => provider, checkout),
      vast: { ringrift_path: path },
    });
  }

  /** Runs the first `up`, and reads the start script of containers. */
  async converge(): Promise<void> {
    await this.fleet.setSecret("p2p:identitySecret", "planted-identity-secret-of-the-lab-fleet");
    await this.fleet.mustUp();
    this.script = await this.command("outputs", "--format", "onstart", "--provider", "vast");
    this.variables = await this.command("outputs", "--format", "onstart-env", "--provider", "vast");
  }

  async down(): Promise<void> {
    await (this.fleet as LabFleet | undefined)?.lab.down();
    rmSync(this.folder, { recursive: true });
  }

  async command(...words: string[]): Promise<string> {
    const { stdout, stderr } = await this.fleet.command(...words);
    if (stdout === "") throw new Error(`fleet ${words.join(" ")}: ${stderr}`);
    return stdout;
  }

  /** Starts a container as the provider does. */
  async start(host: string, id: string, text = this.script): Promise<void> {
    const inside = (script: string, input = "") =>
      this.fleet.lab.inside(host, ["sh", "-c", script], { input });
    await inside("cat > /root/onstart.sh", text);
    const run =
      "umask 077; cat > /run/variables; set -a; . /run/variables; set +a; rm /run/variables; exec sh /root/onstart.sh > /dev/null 2>&1";
    const { code, stderr } = await inside(run, `CONTAINER_ID=${id}\n${this.variables}`);
    if (code !== 0) throw new Error(stderr);
  }

  /** Seconds until the node is healthy and the voter hears from it. */
  async joined(host: string, id: string, provider = "vast"): Promise<number> {
    const began = Date.now();
    const node = `${provider}-${id}`;
    const isNode = async () => {
      const own = await this.mesh.get<{ node_id: string }>(host, "http://127.0.0.1:8770/health");
      return own?.node_id === node && (await this.mesh.status("h1"))?.all_peers[node]?.is_alive;
    };
    if (!(await until(async () => Boolean(await isNode()), 600_000, 2_000)))
      throw new Error(
        (await this.fleet.lab.inside(host, ["sh", "-c", "tail -n 40 /var/log/p2p-*.log"])).stdout,
      );
    const seconds = Math.round((Date.now() - began) / 1000);
    process.stdout.write(`self-provisioning: ${node} on ${host} after ${seconds} s\n`);
    return seconds;
  }

  async device(host: string): Promise<string | undefined> {
    const { stdout } = await this.fleet.lab.inside(host, ["tailscale", "status", "--json"]);
    // There is no output before tailscaled runs, and no id before the device has joined.
    return stdout === ""
      ? undefined
      : (JSON.parse(stdout) as { Self: { ID: string } }).Self.ID || undefined;
  }

  /** Starts these containers in the same second, and checks that each is a node and a device of its own. */
  async expectUnique(hosts: readonly string[]): Promise<void> {
    const ids = hosts.map((_, index) => `${4_712_000 + index}`);
    await Promise.all(hosts.map((host, index) => this.start(host, ids[index] ?? "")));
    await Promise.all(hosts.map((host, index) => this.joined(host, ids[index] ?? "")));
    const peers = (await this.mesh.status("h1"))?.all_peers ?? {};
    const addresses = ids.map((id) => peers[`vast-${id}`]?.host);
    expect(addresses).toEqual(ids.map((id) => loopbackAddress(hashNumber(`vast-${id}`))));
    expect(new Set(addresses).size).toBe(hosts.length);
    const devices = async () =>
      new Set(
        (await Promise.all(hosts.map((host) => this.device(host)))).filter(
          (id) => id !== undefined,
        ),
      ).size;
    expect(await until(async () => (await devices()) === hosts.length, 300_000, 1_000)).toBe(true);
  }
}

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
