/** A fleet whose leader is installed by its team, from its folder. */

import { randomBytes } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type FleetStatus } from "../../cli/shared/health/fleetStatus";
import { trainOnce } from "../../lab/fleet/training";
import { until } from "../../lab/fleet/until";
import { onLab } from "../onLab";
import { LabFleet } from "./labFleet";
import { copyNodeFolder } from "./nodeFolder";
import { smallLab } from "./smallLab";

/** h4 leads, and runs its daemon as ubuntu. */
const HOSTS = ["h2", "h4", "c1"];
const MODEL = "/home/ubuntu/ringrift/ai-service/models/candidate_square8_2p.pth";
const IDENTITY = randomBytes(32).toString("hex");
const TOKEN = randomBytes(32).toString("hex");

const oneLine = (text: string) => text.replace(/[\s│]+/g, " ");

onLab("a self-managed leader", () => {
  const folder = mkdtempSync(join(tmpdir(), "self-managed-"));
  let fleet: LabFleet;

  /** Runs a script as root at h4's own console. */
  async function atConsole(script: string, input = ""): Promise<string> {
    const argv = ["sh", "-c", `{ ${script}; } 2>&1; echo "exit $?"`];
    return (await fleet.lab.inside("h4", argv, { input, timeout: 600_000 })).stdout.trim();
  }

  const install = (options = "") => atConsole(`sh /root/h4-node/install.sh ${options}`);

  const services = async () => (await atConsole("pgrep -cxf 'sleep 86399'")).split("\n")[0];

  const copyFolder = () => copyNodeFolder(fleet, "h4", folder);

  async function preview(): Promise<string> {
    const { stdout, stderr } = await fleet.pulumi("preview");
    return oneLine(stdout + stderr);
  }

  /** The first status that fits, or the last one. */
  async function statusWhen(fits: (status: FleetStatus) => boolean): Promise<FleetStatus> {
    let status: FleetStatus | undefined;
    const look = async () => {
      const { stdout } = await fleet.command("status", "--json", "--stack", "lab");
      status = JSON.parse(stdout) as FleetStatus;
      return fits(status);
    };
    await until(look, 180_000, 3000);
    return status as FleetStatus;
  }

  beforeAll(async () => {
    fleet = await LabFleet.up(smallLab(folder, { hosts: HOSTS, voters: ["h2", "h4"] }));
    await fleet.stopQuickly(HOSTS);
    fleet.edit(["elo_sync"], undefined);
    fleet.edit(["hosts", "h4", "role"], "coordinator");
    fleet.edit(["hosts", "h4", "p2p_managed"], false);
    await fleet.setSecret("p2p:clusterToken", TOKEN);
    await fleet.setSecret("p2p:identitySecret", IDENTITY);
    // The lab queues its jobs without the token.
    fleet.configure("p2p:requireAuth", false);
    fleet.configure("p2p:relay", "on");
    const idle = { command: "sleep 86399", hosts: "leader", startSeconds: 1 };
    fleet.configure("p2p:services", { idle });
  });
  afterAll(async () => {
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true });
  });

  it("is left alone by a run, which says how to install it", async () => {
    const said = oneLine(await fleet.mustUp());
    expect(said).toContain("h4 waits for its installation");
    expect(said).toContain("none until the folder of h4 is installed");
    expect(await atConsole("test -e /opt/ringrift-p2p")).toBe("exit 1");
    const outputs = await fleet.outputs();
    expect(outputs).toMatchObject({ nodeFolders: "[secret]", hosts: { h4: { action: "member" } } });
    for (const secret of [IDENTITY, TOKEN, "PRIVATE KEY"])
      expect(JSON.stringify([outputs, fleet.said])).not.toContain(secret);
  });

  it("leads with its quorum once it is installed, and gets the models", async () => {
    await copyFolder();
    expect(await install()).toMatch(/h4 is installed, and its daemon is healthy\nexit 0$/);
    expect(await fleet.leadership(HOSTS)).toEqual({ leaders: ["h4"], granted: true });
    expect(await trainOnce(fleet.lab, "c1")).toMatchObject({ leader: "h4", worker: "c1" });
    expect(await statusWhen(({ leader }) => leader?.state === "one")).toMatchObject({
      voters: { alive: 2, quorum: 2 },
      leader: { state: "one", leaders: ["h4"] },
      hosts: [{}, {}, { host: "h4", state: "HEALTHY", selfManaged: true }],
    });
  });

  it("changes nothing when it is installed again, and preview has nothing to say", async () => {
    const before = await fleet.startedAt("h4");
    expect(await install()).not.toContain("changed");
    expect(await fleet.startedAt("h4")).toBe(before);
    await fleet.mustUp();
    expect(await preview()).toMatch(/Fleet: green.* member +1 h4 /);
  });

  it("can be managed and self-managed again without a restart", async () => {
    const before = await fleet.startedAt("h4");
    fleet.edit(["hosts", "h4", "p2p_managed"], undefined);
    await fleet.mustUp();
    fleet.edit(["hosts", "h4", "p2p_managed"], false);
    expect(await preview()).toContain("the folder of h4 is out of date");
    await fleet.mustUp();
    await copyFolder();
    expect(await install()).toMatch(/exit 0$/);
    expect(await fleet.startedAt("h4")).toBe(before);
  });

  it("is restarted by its installer for an edit that its daemon reads only once", async () => {
    const before = await fleet.startedAt("h4");
    fleet.edit(["hosts", "c1", "selfplay_enabled"], false);
    await fleet.mustUp();
    await copyFolder();
    expect(await install()).toMatch(/to read hosts.c1.selfplay_enabled[^]*exit 0$/);
    expect(await fleet.startedAt("h4")).toBeGreaterThan(before ?? Infinity);
  });

  it("is missed when it is uninstalled, which keeps its data", async () => {
    expect(await install("--uninstall")).toMatch(/exit 0$/);
    const left = `ls -d /opt/ringrift-p2p /etc/ringrift /etc/systemd/system/ringrift* ${MODEL} 2> /dev/null`;
    expect(await atConsole(left)).toBe(`${MODEL}\nexit 2`);
    expect(await statusWhen(({ voters }) => voters.alive === 1)).toMatchObject({
      hosts: [{}, {}, { host: "h4", state: "UNREACHABLE" }],
    });
  });

  it("runs from its launchd jobs, under a stand-in for launchctl", async () => {
    fleet.edit(["hosts", "h4", "supervisor"], "launchd");
    fleet.edit(["hosts", "h4", "ringrift_path"], "/home/ubuntu/ringrift/ai-service");
    // Red, because the leader is down.
    await fleet.up();
    await copyFolder();
    expect(await install()).toContain("this folder is for macOS");
    const launchctl = readFileSync(join(__dirname, "launchctl.py"), "utf8");
    await atConsole("cd /usr/local/bin; cat > launchctl; chmod 755 launchctl", launchctl);
    expect(await install()).toMatch(/its daemon is healthy\nexit 0$/);
    expect(await fleet.leadership(HOSTS)).toEqual({ leaders: ["h4"], granted: true });
    await atConsole(`rm ${MODEL}`);
    expect(await trainOnce(fleet.lab, "c1")).toMatchObject({ leader: "h4" });
    expect(await install()).not.toContain("changed");
    const removeGuard = "rm /opt/ringrift-p2p/venv/lib/*/site-packages/p2p_fleet_data_guard.pth";
    expect(await atConsole(removeGuard)).toMatch(/exit 0$/);
    expect(await install()).toMatch(/exit 0$/);
    expect(await atConsole(removeGuard.replace("rm", "ls"))).toMatch(/exit 0$/);
    expect(await services()).toBe("1");
    expect(await install("--uninstall --end-jobs")).toMatch(/exit 0$/);
    expect(await services()).toBe("0");
    expect(await fleet.startedAt("h4")).toBeNull();
    const left = `ls -d /opt/ringrift-p2p /etc/ringrift /Library/LaunchDaemons/* ${MODEL} 2> /dev/null`;
    expect(await atConsole(left)).toBe(`${MODEL}\nexit 2`);
  });
});
