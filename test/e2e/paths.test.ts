import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onLab } from "../onLab";
import { tailnet } from "./cuts";
import { lastRecap } from "./failedChecks";
import { LabFleet } from "./labFleet";
import { MeshLab } from "./meshLab";
import { PathTrials, SECRET } from "./pathTrials";
import { smallLab } from "./smallLab";

// A mesh over the tailnet and tunnels, on systemd machines with a TUN device and on containers without one: every
// daemon knows each node by one address, and a failed path restarts no daemon. Not covered: elections of the real
// daemon, QUIC and the real edge (lab/README.md).

jest.setTimeout(1_800_000);

const VOTERS = ["h1", "h2", "h3"];
/** Added later: a container without TUN, systemd and supervisord. */
const NEWCOMER = "c2";
const FIRST = [...VOTERS, "c1"];
const HOSTS = [...FIRST, NEWCOMER];
const BOTH = ["tailscale", "cloudflare"];

onLab("paths", () => {
  let fleet: LabFleet;
  let mesh: MeshLab;
  let trials: PathTrials;
  const folder = mkdtempSync(join(tmpdir(), "paths-lab-"));

  beforeAll(async () => {
    const files = smallLab(folder, { hosts: HOSTS, voters: VOTERS });
    fleet = await LabFleet.up({ ...files, with: ["tailnet", "cloudflare"] });
    mesh = new MeshLab(fleet, HOSTS, VOTERS);
    trials = new PathTrials(mesh);
    fleet.edit(["hosts", NEWCOMER, "status"], "offline");
    await trials.switchOn({ settleSeconds: 61 });
    await fleet.mustUp();
  });
  afterAll(async () => {
    await fleet?.lab.down();
    rmSync(folder, { recursive: true, force: true });
    process.stdout.write(`paths: seconds ${JSON.stringify(trials?.measured)}\n`);
  });

  it("converge in one run: the next one has nothing to change, and the outputs have every path", async () => {
    expect((await lastRecap(fleet)).failedChecks).toBeUndefined();
    expect(await fleet.steps()).toEqual([]);
    expect(await mesh.pathsOf(FIRST)).toEqual(FIRST.map((host) => [host, BOTH]));
  });

  it("accept a new host, a changed address and new settings without restarting anything else", async () => {
    const daemons = await fleet.startTimes(FIRST);
    const before = await trials.forwarders(FIRST);
    fleet.edit(["hosts", NEWCOMER, "status"], "ready");
    fleet.edit(["hosts", "h2", "p2p_public_host"], "10.77.0.112");
    fleet.configure("p2p:paths", undefined);
    await fleet.mustUp();
    expect(await fleet.startTimes(FIRST)).toEqual(daemons);
    expect(await trials.forwarders(FIRST)).toEqual(before);
    expect(await fleet.steps()).toEqual([]);
    expect(await mesh.pathsOf(HOSTS)).toEqual(HOSTS.map((host) => [host, BOTH]));
    await mesh.learnAddresses();
    for (const host of FIRST) {
      const events = await mesh.events(host);
      expect([host, events.filter(({ what }) => what === "settings refused")]).toEqual([host, []]);
      const peers = `with ${HOSTS.length - 1} peers`;
      expect([host, events.some(({ reason }) => reason.includes(peers))]).toEqual([host, true]);
    }
  });

  it("give every node one address that is the same on all hosts, and one leader", () =>
    trials.beginWatch());

  it("fail over to the tunnel and back after any cut, without a restart and without a dead node", async () => {
    const before = await fleet.startTimes(HOSTS);
    await trials.cut("tailnet cut, from one host", tailnet({ from: trials.cuts.address("h2") }));
    await trials.cut("tailnet cut, for all", tailnet());
    await trials.cutBoth(0);
    await trials.cut("all back", []);
    expect(await fleet.startTimes(HOSTS)).toEqual(before);
  });

  it("lose a forwarder at the cost of one repeated request", () => trials.loseForwarder("h2"));

  it("never showed another address, another leader or a dead node", () =>
    trials.expectNothingSeen());

  it("reject strangers, and leave no secret where others can read it", async () => {
    const ask = async (from: string, address: string, seconds: number) => {
      const words = ["-s", "-m", String(seconds), "-o", "/dev/null", "-w", "%{http_code}"];
      const url = `http://${address}:8779/health`;
      return (await fleet.lab.inside(from, ["curl", ...words, url])).stdout;
    };
    expect(await ask("h1", mesh.tailnet["h2"] ?? "", 60)).toBe("401");
    // Only the tailnet and the tunnels may be used, so the firewall keeps this port closed.
    expect(await ask("h1", "10.77.0.13", 5)).toBe("000");
    const places = "/etc/ringrift /opt/ringrift-p2p /var/log /tmp /proc/*/cmdline";
    // The pattern must not match the command line of the search itself.
    const words = `[${SECRET.slice(0, 1)}]${SECRET.slice(1)}`;
    for (const host of HOSTS)
      expect(await fleet.on(host, `grep -rl '${words}' ${places} 2>/dev/null || true`)).toBe("");
  });
});
