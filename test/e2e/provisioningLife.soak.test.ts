import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { run } from "../../lab/fleet/run";
import { onLab } from "../onLab";
import { LabFleet } from "./labFleet";
import { smallLab } from "./smallLab";
import { TailnetLab } from "./tailnetLab";
import { type CloudflareState } from "./tunnelLab";

// Life cycle of a fleet of rented machines. Each step checks which daemons restarted, and which objects the tailnet and
// Cloudflare still have.
jest.setTimeout(1_800_000);

const ZONE = "fleet.example";
const HOSTS = ["h1", "h2", "h3", "h4", "h5"];

onLab("machines that come and go", () => {
  const folder = mkdtempSync(join(tmpdir(), "life-"));
  let fleet: LabFleet;
  let tailnet: TailnetLab;

  /** External objects of the nodes, by name. */
  const standing = async () => {
    const cloudflare = fleet.lab.cloudflare();
    const { stdout } = await run(
      fleet.lab.argv(["curl", "-s", "-m", "110", `${cloudflare?.adminUrl}/state`]),
    );
    const { tunnels, records } = JSON.parse(stdout) as CloudflareState;
    const isOfNode = (name: string): boolean => name !== `p2p.${ZONE}`;
    return {
      devices: Object.keys(await tailnet.devices()).sort(),
      tunnels: tunnels.filter(({ deletedAt }) => !deletedAt).length,
      records: records
        .map(({ name }) => name)
        .filter(isOfNode)
        .sort(),
    };
  };
  const of = (...nodes: string[]) => ({
    devices: nodes,
    // One more for the shared entry.
    tunnels: nodes.length + 1,
    records: nodes.map((node) => `${node}.${ZONE}`),
  });
  /** Converges, and returns which of these machines' daemons restarted. */
  const restartedBy = async (hosts: readonly string[]): Promise<string[]> => {
    const before = await fleet.startTimes(hosts);
    await fleet.mustUp();
    const after = await fleet.startTimes(hosts);
    const { code, stdout } = await fleet.pulumi("preview", "--expect-no-changes");
    expect({ code, stdout: code === 0 ? "" : stdout }).toEqual({ code: 0, stdout: "" });
    return hosts.filter((host) => after[host] !== before[host]);
  };

  beforeAll(async () => {
    const files = smallLab(folder, { hosts: HOSTS, voters: ["h1", "h2", "h3"] });
    fleet = await LabFleet.up({ ...files, with: ["tailnet", "cloudflare"] });
    tailnet = new TailnetLab(fleet);
    await fleet.stopQuickly(HOSTS);
    await fleet.mustUp();
    expect(await standing()).toEqual(of(...HOSTS));
  });
  afterAll(async () => {
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true, force: true });
  });

  it("renames a host: it is the new node, nothing of the old name is left, and only the leader restarts for it", async () => {
    const entry = fleet.get(["hosts", "h5"]);
    fleet.edit(["hosts", "h5"], undefined);
    fleet.edit(["hosts", "h7"], entry);
    expect(await restartedBy(HOSTS)).toEqual(["h1", "h5"]);
    expect(await fleet.on("h5", "curl -s http://127.0.0.1:8770/health")).toContain('"h7"');
    expect(await standing()).toEqual(of("h1", "h2", "h3", "h4", "h7"));
  });

  it("follows a moved machine: same node, device and tunnel, and no restart", async () => {
    const found = async () => {
      const { h4 } = await tailnet.devices();
      return { ...(await standing()), h4: [h4?.nodeId, h4?.addresses] };
    };
    const before = await found();
    const moved = "10.77.0.114";
    const { code, stderr } = await fleet.lab.inside("h4", [
      "ip",
      "address",
      "add",
      `${moved}/16`,
      "dev",
      "host0",
    ]);
    expect([code, stderr]).toEqual([0, ""]);
    // As `fleet sync` writes it, which test/cli/syncProvider.test.ts covers.
    fleet.edit(["hosts", "h4", "ssh_host"], moved);
    expect(await restartedBy(["h1", "h2", "h3", "h4", "h5"])).toEqual([]);
    expect(await found()).toEqual(before);
  });

  it("retires a host: only its daemon stops, and nothing is left on it", async () => {
    fleet.edit(["hosts", "h7", "status"], "retired");
    expect(await restartedBy(["h1", "h2", "h3", "h4"])).toEqual([]);
    expect(await fleet.startedAt("h5")).toBeNull();
    expect(await standing()).toEqual(of("h1", "h2", "h3", "h4"));
    fleet.edit(["hosts", "h7"], undefined);
    expect(await restartedBy(["h1", "h2", "h3", "h4"])).toEqual([]);
  });

  it("replaces a voter: all hosts get the new list, there is a leader, and nothing else changes", async () => {
    const before = await standing();
    fleet.edit(["p2p_voters"], ["h1", "h2", "h4"]);
    // Every daemon's configuration contains the list of voters.
    expect(await restartedBy(["h1", "h2", "h3", "h4"])).toEqual(["h1", "h2", "h3", "h4"]);
    expect(await fleet.leadership(["h1", "h2", "h3", "h4"])).toMatchObject({ granted: true });
    expect(await standing()).toEqual(before);
  });

  it("removes a machine that no longer exists: no daemon restarts, and its tunnel, name and device go", async () => {
    await fleet.lab.break("h3", "off");
    fleet.edit(["hosts", "h3"], undefined);
    expect(await restartedBy(["h1", "h2", "h4"])).toEqual([]);
    expect(await standing()).toEqual(of("h1", "h2", "h4"));
  });
});
