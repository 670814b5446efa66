import { type YAMLMap } from "yaml";
import { hashNumber, loopbackAddress } from "../../hosts/plan/number";
import { until } from "../../lab/fleet/until";
import { onLab } from "../onLab";
import { Cuts, tailnet } from "./cuts";
import { FIRST, GuestLab, MOST_SECONDS } from "./guestLab";
import { type LabFleet } from "./labFleet";

// Machines without any login: they have the start script, its variables as the provider sets them, and a checkout.
jest.setTimeout(1_800_000);

const SECOND = "n1";
const MANY = ["m1", "m2"];

onLab("machines that start by themselves", () => {
  const lab = new GuestLab({ containers: [SECOND, ...MANY] });
  let fleet: LabFleet;

  beforeAll(async () => {
    await lab.boot();
    fleet = lab.fleet;
    await lab.converge();
  });
  afterAll(() => lab.down());

  const secretFiles = async (host: string): Promise<string> =>
    (await fleet.lab.inside(host, ["ls", "/etc/ringrift"])).stdout;

  it("is healthy, connected, and listed by fleet status with its entry within two minutes", async () => {
    await lab.start(FIRST, "4711003");
    expect(await lab.joined(FIRST, "4711003")).toBeLessThanOrEqual(MOST_SECONDS);
    const peer = (await lab.mesh.status("h1"))?.all_peers["vast-4711003"];
    expect(peer?.host).toBe(loopbackAddress(hashNumber("vast-4711003")));
    expect(await secretFiles(FIRST)).toContain("node-identity.pem\n");
    expect(await secretFiles(FIRST)).not.toMatch(/secret|join|issuer/);
    // The node may join the mesh through its tunnel before it has a tailnet address.
    let unmanaged: { node: string; entry: string }[] = [];
    const named = async () => {
      const status = JSON.parse(await lab.command("status", "--json", fleet.lab.inventory)) as {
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

  it("joins through the entry while the tailnet is unreachable, and joins the tailnet later", async () => {
    const cuts = new Cuts(fleet.lab, "h1");
    const at = cuts.address(SECOND);
    await cuts.set(...tailnet({ from: at }), ...tailnet({ to: at }));
    await lab.start(SECOND, "4711004");
    await lab.joined(SECOND, "4711004");
    expect((await lab.mesh.summary(SECOND))?.watched["h1"]?.active).toBe("cloudflare");
    expect(await lab.device(SECOND)).toBeUndefined();
    await cuts.set();
    // The device then joins the tailnet without further action.
    expect(await until(async () => (await lab.device(SECOND)) !== undefined, 300_000, 1_000)).toBe(
      true,
    );
  });

  it(`is unique: ${MANY.length} machines at once are as many nodes and devices`, () =>
    lab.expectUnique(MANY));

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
    expect(await lab.mesh.get(SECOND, voter)).toMatchObject({ node_id: "h1" });
    await fleet.mustUp();
    const isCutOff = async () =>
      (await lab.mesh.get<{ node_id?: string }>(SECOND, voter))?.node_id !== "h1";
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
    const secrets = lab.variables.match(/[0-9a-f]{64}|tskey-auth-\w+-\w+/g) ?? [];
    expect(secrets.length).toBeGreaterThanOrEqual(2);
    const look =
      "cat > /run/needles; cat /proc/[0-9]*/cmdline /var/log/*.log /root/onstart.sh | grep -aFf /run/needles; rm /run/needles";
    const { stdout } = await fleet.lab.inside(FIRST, ["sh", "-c", look], {
      input: `${secrets.join("\n")}\nplanted-identity-secret\n`,
    });
    expect(stdout).toBe("");
  });
});
