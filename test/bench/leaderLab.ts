/** A lab with one real host, which leads and monitors a fleet of mock workers (mock_workers.py). */

import { execFileSync, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { cpSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { authorityOf, nodeCertificate } from "../../components/features/identity/certificates";
import { projectRoot } from "../../components/shared/projectRoot";
import { loadInventory } from "../../hosts/inventory";
import { type DeployHostPlan } from "../../hosts/plan/types";
import { fillMonitoringCache, monitoringArchive } from "../../lab/fleet/monitoringCache";
import { LAB_ADDRESS, MIRROR } from "../../lab/fleet/network";
import { silent } from "../../lab/fleet/progress";
import { REPOSITORY, serveRepository } from "../e2e/gitServer";
import { LabFleet } from "../e2e/labFleet";
import { giveTemplates } from "../e2e/monitoringLab";

export const LEADER = "n0";
export const INBOUND_PORT = 8779;
/** Every node has an address in the tailnet and a public one. All exist only in the lab's network. */
const LEADER_ADDRESSES = ["100.65.0.1", "10.77.0.11"] as const;
const WORKER_NETWORKS = ["100.64", "10.78"];

const addressesOf = (index: number): string[] =>
  WORKER_NETWORKS.map((network) => `${network}.${Math.floor(index / 250)}.${1 + (index % 250)}`);

const entryOf = ([tailnet, direct]: readonly string[]) => ({
  ssh_host: direct,
  p2p_public_host: direct,
  tailscale_ip: tailnet,
  ringrift_path: "~/ringrift/ai-service",
  status: "ready",
  p2p_enabled: true,
});

export class LeaderLab {
  private readonly secret = randomBytes(32).toString("hex");
  private readonly stops: (() => void)[] = [];

  private constructor(
    readonly fleet: LabFleet,
    readonly workers: readonly string[],
    private readonly folder: string,
  ) {}

  static async up(folder: string, count: number): Promise<LeaderLab> {
    const files = { inventory: join(folder, "fleet.yaml"), machines: join(folder, "hosts.yaml") };
    const leader = { ...entryOf(LEADER_ADDRESSES), role: "coordinator" };
    const inventory = { p2p_voters: [LEADER], hosts: { [LEADER]: leader } };
    writeFileSync(files.inventory, stringify(inventory));
    writeFileSync(files.machines, stringify({ [LEADER]: { kind: "systemd", modules: true } }));
    const workers = Array.from({ length: count }, (_, index) => `vast-${29_000_000 + index}`);
    const fleet = await LabFleet.up({ ...files, diskSize: 2048, hasPassphrase: true });
    // The tests preload a file that a bundle does not have beside it.
    fleet.environment = { NODE_OPTIONS: "" };
    return new LeaderLab(fleet, workers, folder);
  }

  /** Writes the inventory and the settings. The workers belong to another stack, so no run logs in to them. */
  async configure(): Promise<void> {
    const { fleet } = this;
    await fleet.setSecret("p2p:identitySecret", this.secret);
    const inventory = parse(fleet.read()) as { hosts: Record<string, { ssh_key?: string }> };
    const key = { ssh_key: inventory.hosts[LEADER]?.ssh_key };
    for (const [index, name] of this.workers.entries())
      inventory.hosts[name] = { ...entryOf(addressesOf(index)), ...key };
    writeFileSync(fleet.lab.inventory, stringify(inventory));
    const cache = await fillMonitoringCache(silent);
    await giveTemplates(fleet, join(cache, "share"), [LEADER]);
    symlinkSync(join(cache, "prometheus"), join(fleet.lab.directory.mirror(), "prometheus"));
    const settings = {
      shard: { stacks: { lab: "", workers: "vast-*" } },
      // The rules admit tailnet addresses only from tailscaled's interface.
      firewall: "off",
      allowQuorumLoss: true,
      mirror: MIRROR,
      monitoring: {
        prometheus: monitoringArchive(cache, "prometheus").pin,
        alertmanager: monitoringArchive(cache, "alertmanager").pin,
        hosts: [LEADER],
      },
      source: { repository: REPOSITORY, commit: this.commit("first") },
    };
    for (const [key, value] of Object.entries(settings)) fleet.configure(`p2p:${key}`, value);
    this.stops.push(serveRepository(fleet.lab, this.folder));
    await fleet.on(LEADER, "rm -rf ringrift");
    await this.route();
  }

  /** Commits the stand-in daemon with a line more, and returns the commit. */
  commit(subject: string): string {
    const cwd = join(this.folder, "ringrift");
    const service = join(cwd, "ai-service");
    cpSync(join(projectRoot(), "lab", "daemon"), service, { recursive: true });
    writeFileSync(join(service, "scripts", "p2p_orchestrator.py"), `# ${subject}\n`, { flag: "a" });
    const identity = ["-c", "user.name=bench", "-c", "user.email=bench@example.org"];
    const git = (...args: string[]): string =>
      execFileSync("git", [...identity, ...args], { cwd, encoding: "utf8" }).trim();
    git("init", "-q");
    git("add", "-A");
    git("commit", "-qm", subject);
    return git("rev-parse", "HEAD");
  }

  host(name: string): DeployHostPlan {
    return this.plans().get(name) as DeployHostPlan;
  }

  async startWorkers(): Promise<void> {
    const [authority, plans] = [await authorityOf(this.secret), this.plans()];
    writeFileSync(join(this.folder, "root.pem"), authority.root.certificate);
    for (const name of this.workers) {
      const { number } = plans.get(name) as DeployHostPlan;
      const own = await nodeCertificate(authority, { name, number, hostKey: null, generation: 1 });
      writeFileSync(join(this.folder, `${name}.pem`), own.keyPem + own.certificate);
    }
    const workers = Object.fromEntries(this.workers.map((name, at) => [name, addressesOf(at)]));
    const description = { port: INBOUND_PORT, leader: LEADER_ADDRESSES, workers };
    writeFileSync(join(this.folder, "fleet.json"), JSON.stringify(description));
    const script = join(projectRoot(), "test", "bench", "mock_workers.py");
    const [program = "", ...args] = this.fleet.lab.argv(["python3", "-B", script, this.folder]);
    const { pid } = spawn(program, args, { stdio: "inherit", detached: true });
    this.stops.push(() => void (pid && process.kill(-pid)));
  }

  /** Returns what the mock workers have counted so far. */
  counts(): Record<string, number | undefined> {
    const text = readFileSync(join(this.folder, "counts.json"), "utf8");
    return JSON.parse(text) as Record<string, number>;
  }

  async down(): Promise<void> {
    try {
      for (const stop of this.stops) stop();
    } finally {
      await this.fleet.lab.down();
    }
  }

  private plans() {
    const { plan } = loadInventory(this.fleet.read(), this.fleet.lab.inventory);
    if (!plan) throw new Error("the benchmark's inventory cannot be read");
    return plan.hosts;
  }

  private async route(): Promise<void> {
    const [tailnet, direct] = LEADER_ADDRESSES;
    const networks = WORKER_NETWORKS.map((network) => `${network}.0.0/16`);
    const inLab = [`${tailnet} via ${direct}`, ...networks.map((one) => `local ${one} dev lo`)];
    for (const route of inLab) {
      const { code, stderr } = await this.fleet.lab.exec(["sh", "-c", `ip route add ${route}`]);
      if (code !== 0) throw new Error(`ip route add ${route}: ${stderr}`);
    }
    const onLeader = networks.map((one) => `ip route add ${one} via ${LAB_ADDRESS}`);
    await this.fleet.on(LEADER, [`ip address add ${tailnet} dev lo`, ...onLeader].join(" && "));
  }
}
