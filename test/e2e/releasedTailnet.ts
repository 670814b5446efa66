/** A lab that a release sets up with its own code, on a tailnet with devices of the team. */

import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { loadInventory } from "../../hosts/inventory";
import { type FleetPlan } from "../../hosts/plan/types";
import { cloudflareSettings } from "../../lab/fleet/cloudflare";
import { cloudflaredProgram } from "../../lab/fleet/cloudflaredCache";
import { labEngine } from "../../lab/fleet/labEngine";
import { type LabOptions } from "../../lab/fleet/options";
import { silent } from "../../lab/fleet/progress";
import { tailnetSettings } from "../../lab/fleet/tailnet";
import { until } from "../../lab/fleet/until";
import { rootFromOutside } from "../../lab/hosts/boot";
import { joinByHand } from "../../lab/inUse/tailnet";
import { unpackCommit } from "../history";
import { installPackage } from "../package/installed";
import { LabFleet } from "./labFleet";
import { MeshLab } from "./meshLab";
import { editYaml } from "./printedSteps";
import { INVENTORY, SETTINGS } from "./releasedFleet";
import { type LabDevice, type Standing, tailnetFiles, TailnetLab } from "./tailnetLab";
import { TeamProject } from "./teamProject";
import { type CloudflareState } from "./tunnelLab";
import { writePrograms } from "./wayBack";

export const HOSTS = ["h1", "c2", "x1"];

/** A Mac whose sudo needs a password is listed as a member. */
export const WELL_WITH_MAC = /Fleet: green.*healthy +(3 c2, h1, x1|2 c2, x1\nmember +1 h1)/s;

/** An older version starts our tailscaled with another port, and so restarts it on c2, as the manual allows. */
export function afterWayBack(before: Standing): object {
  return { ...before, pids: before.pids.with(-2, expect.any(String) as string) };
}

interface Start {
  /** Further keys of c2 in the inventory. */
  readonly container?: object;
  /** Whether the release's own `fleet init` writes the project, and not this version's. */
  readonly runsOwnInit?: boolean;
  /** Whether the leader h1 is a Mac that runs install. */
  readonly hasMac?: boolean;
}

export class ReleasedTailnet {
  readonly files = mkdtempSync(join(tmpdir(), "tailnet-upgrade-"));
  fleet!: LabFleet;
  tailnet!: TailnetLab;
  project!: TeamProject;
  private hasMac = false;

  packageIn = (name: string) => join(this.files, name, "node_modules", "p2p-fleet");
  sh = (line: string) => this.project.must("sh", "-ec", line);
  up = () => this.sh("npx fleet up --stack prod");

  /**
   * Boots a lab on whose tailnet the team has x1, and prepares a project with this release for its first `up`.
   */
  async start(release: string, services: LabOptions["with"], options: Start = {}): Promise<void> {
    const { container = {}, runsOwnInit = false, hasMac = false } = options;
    const { files } = this;
    this.hasMac = hasMac;
    const lab = tailnetFiles(files, [...HOSTS, "h3"]);
    for (const [key, value] of Object.entries(container))
      editYaml(lab.inventory, ["hosts", "c2", key], value);
    if (hasMac) {
      editYaml(lab.machines, ["h1"], { kind: "mac" });
      editYaml(lab.inventory, ["hosts", "h1", "ssh_user"], "team");
      editYaml(lab.inventory, ["hosts", "h1", "p2p_managed"], "installer");
    }
    this.fleet = await LabFleet.up({ ...lab, with: services });
    this.tailnet = new TailnetLab(this.fleet);
    await unpackCommit(release, join(files, "source"));
    installPackage(join(files, "old"), join(files, "source"));
    const old = [process.execPath, join(this.packageIn("old"), "bin", "fleet.js")];
    const cli = runsOwnInit ? old : undefined;
    this.project = await TeamProject.make(this.fleet, join(files, "project"), cli);
    const { config, env } = tailnetSettings(this.fleet.lab.directory);
    const path = labEngine(this.fleet.lab.directory).env["PATH"] ?? process.env["PATH"];
    this.project.environment = { ...env, PATH: `${writePrograms(join(files, "bin"))}:${path}` };
    cpSync(this.packageIn("project"), this.packageIn("new"), { recursive: true });
    await this.sh(`npm install ${this.packageIn("old")}`);

    this.configure({ ...config, "p2p:takeover": true, "p2p:paths": { enabled: true } });
    // `fleet init` writes the first beside an existing inventory. The second was the default before 0.14.0.
    this.configure({ "p2p:ringrift": runsOwnInit ? { loop: false } : false });
    this.project.edit(INVENTORY, ["hosts", "x1", "p2p_enabled"], true);
    await this.sh("npx fleet secrets --stack prod");
    await this.joinByHand("x1");
  }

  /** Makes the leader a device of the team and the relay of c2, and deploys the fleet with tunnels. */
  async deployWithTunnelsAndRelay(): Promise<void> {
    const { project } = this;
    await (this.hasMac ? this.equipMac() : this.joinByHand("h1"));
    const devices = await this.devices();
    for (const host of ["h1", "x1"])
      project.edit(INVENTORY, ["hosts", host, "tailscale_ip"], devices[host]?.addresses[0]);
    project.edit(INVENTORY, ["hosts", "h1", "relay_capable"], true);
    project.edit(INVENTORY, ["hosts", "c2", "nat_blocked"], true);
    const { config, env } = cloudflareSettings(this.fleet.lab.directory);
    Object.assign(project.environment, env);
    this.configure({ ...config, "p2p:relay": "on" });
    await this.sh(`pulumi config set --secret p2p:cloudflareSecret ${"c".repeat(64)}`);
    for (let run = 0; run < 2; run++) await this.up();
  }

  async joinByHand(host: string): Promise<void> {
    await this.tailnet.joinByHand(host);
    await this.fleet.on(host, "ln -s /root/tailscale /usr/local/bin");
  }

  /** Gives the Mac Tailscale's app and Homebrew's cloudflared, as the manual says. */
  private async equipMac(): Promise<void> {
    const { lab } = this.fleet;
    const { plan } = loadInventory(this.fleet.read(), lab.inventory);
    await joinByHand(lab, [lab.machine("h1")], plan as FleetPlan, silent);
    const installed = join(rootFromOutside(lab, "h1"), "opt/homebrew/bin/cloudflared");
    cpSync(cloudflaredProgram("cloudflared"), installed, { dereference: true });
  }

  /** Returns each host's device. That of the Mac has another name. */
  private async devices(): Promise<Record<string, (LabDevice & { nodeKey?: string }) | undefined>> {
    const devices = await this.tailnet.devices();
    return { h1: devices["box-0-11"], ...devices };
  }

  configure(settings: object): void {
    for (const [name, value] of Object.entries(settings))
      this.project.edit(SETTINGS, ["config", name], value);
  }

  /** Returns what neither an upgrade nor the way back may change. A new login would give a device another node key. */
  async kept() {
    const { tailnet } = this;
    const url = `${this.fleet.lab.cloudflare()?.adminUrl}/state`;
    const state = JSON.parse(await this.project.must("curl", "-sf", url)) as CloudflareState;
    const ids = (objects: readonly unknown[]) => objects.map((one) => (one as { id: string }).id);
    const devices = await this.devices();
    return {
      tunnels: ids(state.tunnels.filter(({ deletedAt }) => !deletedAt)),
      records: ids(state.records),
      access: ids([...state.applications, ...state.policies, ...state.serviceTokens]),
      policy: await tailnet.policy(),
      nodeKeys: HOSTS.map((host) => devices[host]?.nodeKey),
      tags: HOSTS.map((host) => devices[host]?.tags ?? []),
      // A Mac's tailscaled is out of every run's reach.
      ...(await tailnet.standing(HOSTS.slice(this.hasMac ? 1 : 0))),
      daemons: await this.fleet.startTimes(HOSTS),
    };
  }

  /** Expects that this version has written every host, and that c2 is connected to its relay. */
  async expectOn(version: string): Promise<void> {
    const mesh = new MeshLab(this.fleet, HOSTS, ["h1"]);
    const relays = async () => (await mesh.summary("c2"))?.relays;
    await until(async () => (await relays())?.["h1"] === null, 120_000, 1_000);
    expect(await relays()).toEqual({ h1: null });
    for (const host of HOSTS) {
      const record = await this.fleet.lab.inside(host, [
        "cat",
        "/opt/ringrift-p2p/state/state.json",
      ]);
      expect(JSON.parse(record.stdout)).toMatchObject({ writtenBy: { version } });
    }
  }

  async expectSettledOn(version: string): Promise<void> {
    await this.expectOn(version);
    const preview = await this.sh("npx fleet preview --expect-no-changes");
    expect(preview).toMatch(this.hasMac ? WELL_WITH_MAC : /healthy +3 c2, h1, x1/);
  }

  async down(): Promise<void> {
    await (this.fleet as LabFleet | undefined)?.lab.down();
    rmSync(this.files, { recursive: true });
  }
}
