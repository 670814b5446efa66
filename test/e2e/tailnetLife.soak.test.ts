import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { projectRoot } from "../../components/shared/projectRoot";
import { machineFacts, whyNoLab } from "../../lab/fleet/machineCheck";
import { runChecked } from "../../lab/fleet/run";
import { until } from "../../lab/fleet/until";
import { describeUnless } from "../skip";
import { LabFleet } from "./labFleet";
import { both, tailnetFiles, TailnetLab } from "./tailnetLab";

// Operation of a fleet with a tailnet: address changes, a lock-out, and leaving the tailnet.

const obstacle = whyNoLab(machineFacts());

jest.setTimeout(900_000);

const HOSTS = ["h1", "c1"];
const DNS = "/api/v2/tailnet/-/dns/configuration";
/** The team's existing settings, besides those of `p2p:tailnet.dns`. */
const THEIR_DNS = {
  nameservers: [{ address: "192.0.2.53", useWithExitNode: true }],
  splitDNS: { "corp.example": [{ address: "192.0.2.1", useWithExitNode: true }] },
};
/** Does not respond, and forwards no traffic. */
const DEAF = "#!/bin/sh\ncase $1 in --cleanup) exit 0;; esac\nexec sleep 1000\n";

describeUnless(obstacle)("the life of a tailnet on a lab", () => {
  let fleet: LabFleet;
  let tailnet: TailnetLab;
  const folder = mkdtempSync(join(tmpdir(), "tailnet-life-"));

  const settings = (more: object) => {
    const { tailnet: standard } = fleetSettings();
    fleet.configure("p2p:tailnet", { ...standard, ...more });
  };
  let standardSettings: { tailnet: Record<string, unknown> } | undefined;
  const fleetSettings = () => (standardSettings ??= { tailnet: fleet.config("p2p:tailnet") });
  const nothingToDo = async () => {
    const preview = await fleet.pulumi("preview", "--expect-no-changes");
    expect({ code: preview.code, printed: preview.code === 0 ? "" : both(preview) }).toEqual({
      code: 0,
      printed: "",
    });
  };
  const LIVING = {
    policy: { existing: "adopt", ssh: { from: ["operator@lab.example"], users: ["root"] } },
    dns: { nameservers: ["192.0.2.53"], searchPaths: ["lab.example"] },
    classes: { "vast-nodes": { days: 30 } },
  };

  beforeAll(async () => {
    const files = tailnetFiles(folder, [...HOSTS, "x1"]);
    fleet = await LabFleet.up({ ...files, with: ["tailnet"] });
    tailnet = new TailnetLab(fleet);
    await tailnet.request("POST", DNS, JSON.stringify(THEIR_DNS));
    // There is only one voter.
    fleet.environment = { P2P_ALLOW_QUORUM_LOSS: "true" };
    // The container keeps a path while its tailscaled is broken, and after the tailnet is turned off.
    fleet.edit(["hosts", "c1", "p2p_public_host"], fleet.lab.machine("c1").address);
    fleet.edit(["hosts", "c1", "p2p_public_port"], 8779);
    settings(LIVING);
    await fleet.mustUp();
  });

  afterAll(async () => {
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true });
  });

  it("replaces the tag of a provider's only host in one run", async () => {
    fleet.edit(["hosts", "h1", "provider"], "vultr");
    const run = await fleet.up();
    expect(both(run)).toContain("removed the rules for tag:hetzner-nodes");
    expect(run.code).toBe(0);
    await nothingToDo();
  });

  it("shows new addresses and stale devices as a diff of the inventory, and keeps the rest", async () => {
    const { h1 = "", c1 = "" } = await tailnet.addresses();
    const path = fleet.lab.inventory;
    const comment = "# the team's own words\n";
    writeFileSync(path, comment + fleet.read().replace("  c1:\n", "  c1: # rented\n"));
    const before = fleet.read();
    const sync = async (...words: string[]) => {
      const env = `TAILSCALE_API_KEY=${fleet.lab.tailnet()?.apiKey}`;
      const url = `TAILSCALE_BASE_URL=${fleet.lab.tailnet()?.url}`;
      const argv = [process.execPath, "bin/fleet.js", "sync", "tailscale", "--file", path];
      return fleet.lab.exec(["env", env, url, ...argv, ...words], { cwd: projectRoot() });
    };
    const shown = await sync();
    expect(shown.code).toBe(1);
    const added = (address: string) => new RegExp(`^\\+ +tailscale_ip: "?${address}"?$`, "m");
    expect(shown.stdout).toMatch(added(h1));
    expect(shown.stdout).toMatch(added(c1));
    expect(shown.stdout.split("\n").filter((line) => /^-(?!--)/.test(line))).toEqual([]);
    expect(fleet.read()).toBe(before);
    expect((await sync("--write")).code).toBe(0);
    const lines = fleet.read().split("\n");
    expect(lines.filter((line) => !line.includes("tailscale_ip")).join("\n")).toBe(before);
    expect(await sync()).toMatchObject({ code: 0 });
    fleet.edit(["hosts", "x1", "tailscale_ip"], "100.64.99.99");
    const stale = await sync();
    expect(stale.code).toBe(1);
    expect(stale.stdout).toMatch(/^- +tailscale_ip: "?100\.64\.99\.99"?$/m);
    fleet.edit(["hosts", "x1", "tailscale_ip"], undefined);
    await fleet.mustUp();
    await nothingToDo();
  });

  describe("a host that is reached over the tailnet", () => {
    let addresses: Record<string, string>;
    let usual: (readonly [string, unknown])[];

    beforeAll(async () => {
      await tailnet.joinByHand("x1");
      addresses = await tailnet.addresses();
      usual = HOSTS.map((host) => [host, fleet.get(["hosts", host, "ssh_host"])] as const);
      for (const host of HOSTS) {
        fleet.edit(["hosts", host, "ssh_host"], addresses[host]);
        fleet.edit(["hosts", host, "ssh_jump"], "x1");
      }
      await fleet.mustUp();
    });

    afterAll(async () => {
      settings(LIVING);
      for (const [host, address] of usual) {
        fleet.edit(["hosts", host, "ssh_host"], address);
        fleet.edit(["hosts", host, "ssh_jump"], undefined);
      }
      await fleet.mustUp();
    });

    /** Settings with another version, whose programs `write` provides. */
    const another = async (version: string, write: (folder: string) => Promise<void>) => {
      const name = `tailscale_${version}_amd64`;
      const mirror = fleet.lab.directory.file(`mirror/${version}/stable`);
      for (const directory of [mirror, join(folder, name)])
        mkdirSync(directory, { recursive: true });
      await write(join(folder, name));
      const archive = join(mirror, `${name}.tgz`);
      await runChecked("tar", ["tar", "czf", archive, "-C", folder, name]);
      const sum = await runChecked("sum", ["sha256sum", archive]);
      fleet.configure("p2p:mirror", `${usualMirror()}/${version}`);
      settings({ ...LIVING, version, sha256: { x86_64: sum.split(" ")[0] } });
    };
    let standardMirror: string | undefined;
    const usualMirror = () => (standardMirror ??= fleet.config<string>("p2p:mirror"));
    const warned = (host: string) =>
      new RegExp(`${host}.*warning: its tailscaled restarts, and the host is reached through it`);

    it("restores the previous tailscaled when the new one accepts no connections", async () => {
      const { nodes } = await tailnet.standing(HOSTS);
      await another("1.0.1", async (into) => {
        for (const tool of ["tailscale", "tailscaled"])
          writeFileSync(join(into, tool), DEAF, { mode: 0o755 });
        return Promise.resolve();
      });
      const locked = await fleet.up();
      expect(locked.code).not.toBe(0);
      for (const host of HOSTS) expect(both(locked)).toMatch(warned(host));
      for (const host of HOSTS) {
        const isBack = () => tailnet.reaches("x1", addresses[host] ?? "", 22);
        expect({ host, isBack: (await until(isBack, 400_000, 1000)) !== null }).toEqual({
          host,
          isBack: true,
        });
      }
      // After so long an interruption, a daemon is isolated until the next heartbeat.
      for (const host of HOSTS) {
        const health = () => fleet.on(host, "curl -s 127.0.0.1:8770/health");
        await until(async () => /"active_peers": ?[1-9]/.test(await health()), 120_000, 1000);
      }
      fleet.configure("p2p:mirror", usualMirror());
      settings(LIVING);
      await fleet.mustUp();
      expect((await tailnet.standing(HOSTS)).nodes).toEqual(nodes);
      await nothingToDo();
    });

    const runs = (host: string) => fleet.on(host, "readlink -f /opt/ringrift-p2p/bin/tailscaled");
    it("updates its tailscaled over its own address, in two runs without a TUN device", async () => {
      const { nodes } = await tailnet.standing(HOSTS);
      await another("1.106.9", async (into) => {
        const archive = fleet.lab.directory.file("mirror/stable/tailscale_1.106.7_amd64.tgz");
        await runChecked("tar", ["tar", "xzf", archive, "--strip-components=1", "-C", into]);
      });
      // With userspace networking this ends the session, so the verdict is lost (docs/network/tailnet.md).
      const printed = await fleet.up();
      expect(printed.code).not.toBe(0);
      for (const host of HOSTS) expect(both(printed)).toMatch(warned(host));
      expect(both(printed)).toMatch(/c1.*error: prepare: the command did not finish/);
      // A new connection through the new tailscaled has stopped the timer.
      expect(both(printed)).not.toContain("the host reverts");
      for (const host of HOSTS) expect(await runs(host)).toContain("tailscaled-1.106.9");
      await fleet.mustUp();
      await nothingToDo();
      fleet.configure("p2p:mirror", usualMirror());
      settings(LIVING);
      await fleet.up();
      await fleet.mustUp();
      expect((await tailnet.standing(HOSTS)).nodes).toEqual(nodes);
      await nothingToDo();
    });

    it("is not logged out over its own address", async () => {
      settings({ enabled: false });
      const held = both(await fleet.pulumi("preview"));
      expect(held).toMatch(/held +2 c1, h1\s+tailnet: the logout would cut the tailnet address/);
    });
  });

  it("removes hosts and their devices from the tailnet when it is turned off", async () => {
    settings({ enabled: false });
    expect(both(await fleet.pulumi("preview", "--diff"))).toContain(
      "joined as c1.lab.ts.net → none",
    );
    await fleet.mustUp();
    expect(Object.keys(await tailnet.devices())).toEqual(["x1"]);
    const left = "ls -d /opt/ringrift-p2p/tailscale /workspace/.ringrift-p2p 2>/dev/null";
    for (const host of HOSTS)
      expect(await fleet.on(host, `${left}; pidof tailscaled || true`)).toBe("");
    expect(Object.values(await fleet.startTimes(HOSTS)).includes(null)).toBe(false);
    await nothingToDo();
  });
});
