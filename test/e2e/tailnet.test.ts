import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { machineFacts, whyNoLab } from "../../lab/fleet/machineCheck";
import { until } from "../../lab/fleet/until";
import { describeUnless } from "../skip";
import { LabFleet } from "./labFleet";
import { findInFolder, findOnHost, watchCommandLines } from "./secretSearch";
import { both, NOTHING, tailnetFiles, TailnetLab } from "./tailnetLab";

const obstacle = whyNoLab(machineFacts());

jest.setTimeout(900_000);

const HOSTS = ["h1", "h2", "c1", "c2"];
/** Prefix of every auth key. */
const KEY = "tskey-auth-";
/** The default policy of a new tailnet plus a comment: only the API's hash shows that it was edited. */
const LOOKS_UNTOUCHED =
  '{\n  // by hand\n  "grants": [{"src": ["*"], "dst": ["*"], "ip": ["*"]}],\n}\n';
const SOMEBODYS = `{
  // The web team's.
  "groups": {"group:web": ["operator@lab.example"]},
  "grants": [
    {"src": ["group:web"], "dst": ["10.20.0.0/16"], "ip": ["tcp:443"]}, // keep
  ],
}
`;

describeUnless(obstacle)(`a tailnet on a lab`, () => {
  let fleet: LabFleet;
  let tailnet: TailnetLab;
  const folder = mkdtempSync(join(tmpdir(), "tailnet-"));

  const config = async (path: string, value: string) => {
    const set = await fleet.pulumi("config", "set", "--path", path, value);
    expect(set).toMatchObject({ code: 0 });
  };
  const standing = (hosts: readonly string[]) => tailnet.standing(hosts);
  beforeAll(async () => {
    fleet = await LabFleet.up({ ...tailnetFiles(folder, [...HOSTS, "x1"]), with: ["tailnet"] });
    tailnet = new TailnetLab(fleet);
  });

  afterAll(async () => {
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true });
  });

  it("reports a policy that was edited meanwhile (412) once, and changes no host", async () => {
    await tailnet.setPolicy(LOOKS_UNTOUCHED);
    const result = await fleet.up();
    expect(result.code).not.toBe(0);
    expect(both(result)).toContain("Overwrite Protected");
    expect(await tailnet.policy()).toBe(LOOKS_UNTOUCHED);
    expect(await fleet.on("h1", "ls -d /opt/ringrift-p2p 2>/dev/null || true")).toBe("");
  });

  it("does not overwrite a foreign policy; the daemons run without it", async () => {
    await tailnet.setPolicy(SOMEBODYS);
    const result = await fleet.up();
    expect(result.code).toBe(1);
    expect(both(result)).toContain(
      "the tailnet has a policy that somebody else wrote; nothing was written",
    );
    expect(await tailnet.policy()).toBe(SOMEBODYS);
    expect(Object.values(await fleet.startTimes(HOSTS)).every((time) => time !== null)).toBe(true);
    expect(await tailnet.devices()).toEqual({});
  });

  it("joins a machine, a supervisord container and a bare one with their tags, and then finds no change", async () => {
    await config("p2p:tailnet.policy.existing", "adopt");
    const { seen, looks } = await watchCommandLines(KEY, () => fleet.mustUp());
    expect(looks).toBeGreaterThan(0);
    // Other labs on this machine have keys too.
    const keys = await tailnet.keysInState();
    expect(keys.length).toBe(HOSTS.length);
    expect(keys.filter((key) => seen.some((line) => line.includes(key)))).toEqual([]);
    const { hosts, p2pDiscovery } = (await fleet.outputs()) as {
      hosts: Record<string, { state: string; tailnet: { name: string; tags: string[] } | null }>;
      p2pDiscovery: { nodes: Record<string, { tailnet: { addresses: string[] } }> };
    };
    const told = HOSTS.map((host) => [
      hosts[host]?.state,
      hosts[host]?.tailnet?.name,
      hosts[host]?.tailnet?.tags,
    ]);
    expect(told).toEqual([
      ["healthy", "h1.lab.ts.net", ["tag:hetzner-nodes", "tag:p2p-voters"]],
      ["healthy", "h2.lab.ts.net", ["tag:nebius-nodes", "tag:p2p-voters"]],
      ["healthy", "c1.lab.ts.net", ["tag:vast-nodes"]],
      ["healthy", "c2.lab.ts.net", ["tag:runpod-nodes"]],
    ]);
    const addresses = await tailnet.addresses();
    expect(p2pDiscovery.nodes["c1"]?.tailnet.addresses[0]).toBe(addresses["c1"]);
    expect(await tailnet.policy()).toContain(
      '{"src": ["group:web"], "dst": ["10.20.0.0/16"], "ip": ["tcp:443"]}, // keep',
    );
    expect(await fleet.mustUp()).toMatch(NOTHING);
  });

  it("lets each kind of host reach every forwarder, also after restarts, but no daemon and no SSH; an outsider reaches nothing", async () => {
    await tailnet.joinByHand("x1");
    const devices = await tailnet.devices();
    const everyone = (from: readonly string[], port: number) =>
      from.flatMap((one) => HOSTS.filter((to) => to !== one).map((to) => [one, to, port] as const));
    const closed = [
      ...everyone(["h1", "c1", "c2", "x1"], 22),
      ...everyone(["x1"], 8779),
      ...everyone(["c1", "x1"], 8770),
      ...everyone(["c1"], 8771),
      ...everyone(["c1"], 8772),
    ];
    const at = (name: string, family: number) => devices[name]?.addresses[family] ?? "";
    const table = async (): Promise<void> => {
      // The forwarder on a machine may listen on IPv4 only, so only closed ports are checked over both families.
      for (const [from, to] of everyone(["h1", "c1", "c2"], 8779))
        expect({ from, to, isReached: await tailnet.reachesForwarder(from, at(to, 0)) }).toEqual({
          from,
          to,
          isReached: true,
        });
      const asked = closed.flatMap((one) => [0, 1].map((family) => ({ one, family })));
      const reached = await Promise.all(
        asked.map(({ one: [from, to, port], family }) =>
          tailnet.reaches(from, at(to, family), port),
        ),
      );
      expect(asked.filter((_, index) => reached[index])).toEqual([]);
    };
    await table();
    await Promise.all(["h2", "c1", "c2"].map((host) => fleet.lab.restart(host)));
    await table();
    expect(await tailnet.reachesForwarder("h2", at("h1", 0))).toBe(true);
  });

  it("leaves no key on a host, in a process, a journal, the output or the state", async () => {
    const found = async (host: string) => {
      const places = await findOnHost(fleet.lab, host, KEY);
      // The client's own binary contains the prefix.
      return places.filter((path) => !path.includes("/opt/ringrift-p2p/tools/"));
    };
    // Checks that the search finds a planted key.
    await fleet.on("h1", `echo ${KEY}x > /root/planted`);
    expect(await found("h1")).toEqual(["/root/planted"]);
    await fleet.on("h1", "rm /root/planted");
    for (const host of HOSTS)
      expect({ host, found: await found(host) }).toEqual({ host, found: [] });
    expect(fleet.said).not.toMatch(/tskey-(auth|api)-k/);
    const state = join(fleet.lab.directory.path, "state");
    expect(findInFolder(state, KEY)).toEqual([]);
    expect(findInFolder(state, "tskey-api-")).toEqual([]);
  });

  it("shows a host that was logged out by hand, and joins only that one; names a renamed one", async () => {
    await fleet.on("c1", "/opt/ringrift-p2p/bin/tailscale logout");
    const before = await standing(["h1", "h2", "c2"]);
    const { h2 } = await tailnet.devices();
    const rename = (name: string) =>
      tailnet.request("POST", `/api/v2/device/${h2?.nodeId}/name`, JSON.stringify({ name }));
    await rename("elsewhere");
    const knows = async () =>
      (await fleet.on("h2", "/opt/ringrift-p2p/bin/tailscale status --json")).includes("elsewhere");
    expect(await until(knows, 300_000, 500)).toBe(true);
    const preview = await fleet.pulumi("preview", "--diff");
    expect(both(preview)).toContain("tailnet login: logged out (NeedsLogin) → joined");
    expect(both(preview)).toMatch(/the tailnet calls it elsewhere\.\S+, not h2:/);
    await rename("");
    const healed = await fleet.mustUp();
    expect(healed).toMatch(
      /Resources:\n\s+~ 1 updated\n\s+\+-1 replaced\n\s+2 changes\. \d+ unchanged/,
    );
    expect(await standing(["h1", "h2", "c2"])).toEqual(before);
    const { c1 } = await tailnet.addresses();
    expect(await tailnet.reachesForwarder("h1", c1 ?? "")).toBe(true);
  });

  it("finds no change after that, although the policy was reformatted and got a rule by hand", async () => {
    const rule = '{"src": ["group:web"], "dst": ["10.30.0.0/16"], "ip": ["tcp:80"]}';
    const live = await tailnet.policy();
    await tailnet.setPolicy(
      live.replace('"grants": [', `"grants": [${rule},`).replace(/\n\s+/g, "\n\t\t"),
    );
    expect((await fleet.pulumi("preview", "--expect-no-changes")).code).toBe(0);
    expect(await tailnet.policy()).toContain(rule);
  });

  it("logs out a retired host, deletes its device and leaves nothing on it", async () => {
    const devices = async () => Object.keys(await tailnet.devices()).sort();
    const before = await devices();
    expect(before).toContain("c1");
    fleet.edit(["hosts", "c1", "status"], "retired");
    await fleet.mustUp();
    expect(await devices()).toEqual(before.filter((name) => name !== "c1"));
    const left =
      "ls -d /opt/ringrift-p2p /workspace/.ringrift-p2p 2>/dev/null; pidof tailscaled || true";
    expect(await fleet.on("c1", left)).toBe("");
  });
});
