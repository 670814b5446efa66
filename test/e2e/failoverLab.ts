/** A lab whose leader h1 has the standby h2, with RingRift's loop and copies, and failover after seconds. */

import { type PassReport } from "../../cli/repair/report";
import { type LeaderStatus } from "../../cli/shared/health/fleetStatus";
import { roundSettings } from "../../lab/fleet/roundSettings";
import { until } from "../../lab/fleet/until";
import { SERVICE } from "./hostCommands";
import { LabFleet } from "./labFleet";
import { smallLab } from "./smallLab";

export const VOTERS = ["h1", "h2", "h5"];
export const AFTER_SECONDS = 15;

const RATINGS = `import sqlite3, sys
db = sqlite3.connect("data/unified_elo.db", timeout=30)
db.executescript("PRAGMA journal_mode=wal; CREATE TABLE IF NOT EXISTS ratings (id)")
with db: db.executemany("INSERT INTO ratings VALUES (?)", [[one] for one in sys.argv[1:]])
print(*(row[0] for row in db.execute("SELECT id FROM ratings")))`;

export class FailoverLab {
  private constructor(readonly fleet: LabFleet) {}

  /** The lab is not converged yet. */
  static async up(folder: string, workers: readonly string[] = []): Promise<FailoverLab> {
    const hosts = [...VOTERS, ...workers];
    const fleet = await LabFleet.up(smallLab(folder, { hosts, voters: VOTERS }));
    await fleet.stopQuickly(hosts);
    for (const host of workers) {
      fleet.edit(["hosts", host, "p2p_public_host"], fleet.lab.machine(host).address);
      fleet.edit(["hosts", host, "p2p_public_port"], 8779);
    }
    for (const host of VOTERS) fleet.edit(["hosts", host, "training_enabled"], false);
    const settings = {
      ...roundSettings(workers[0] ?? "nobody"),
      "p2p:paths": { probeSeconds: 2 },
      "p2p:standby": { host: "h2", interval: 5, maxAge: 120 },
      "p2p:repair": true,
      // A fence needs a minute at least; failoverFence.soak.test.ts waits that long.
      "p2p:failover": { afterSeconds: AFTER_SECONDS, fence: false },
    };
    for (const [key, value] of Object.entries(settings)) fleet.configure(key, value);
    return new FailoverLab(fleet);
  }

  command(...args: string[]) {
    return this.fleet.command(...args, "--stack", "lab");
  }

  /** @returns null if the pass was killed, or Pulumi could not read the state */
  async pass(...args: string[]): Promise<PassReport | null> {
    const { stdout, stderr } = await this.command("repair", "--json", ...args);
    this.fleet.said += stdout + stderr;
    return stdout === "" ? null : (JSON.parse(stdout) as PassReport);
  }

  async leadership(): Promise<LeaderStatus> {
    return JSON.parse((await this.command("leader", "--json")).stdout) as LeaderStatus;
  }

  /** Also works on a host that is cut off. @throws Error if the command fails */
  async inside(host: string, script: string, ...args: string[]): Promise<string> {
    const argv = ["env", "HOME=/root", "sh", "-c", `cd ${SERVICE} && ${script}`, "sh", ...args];
    const { code, stdout, stderr } = await this.fleet.lab.inside(host, argv);
    if (code !== 0) throw new Error(`${host}: ${script}: ${code} ${stderr}`);
    return stdout.trim();
  }

  /** Adds these to the host's ratings. @returns all of them */
  async ratings(host: string, ...added: string[]): Promise<string[]> {
    const all = await this.inside(host, 'python3 -c "$@"', RATINGS, ...added);
    return all.split(" ").filter(Boolean);
  }

  /** When the last copy began that the standby has confirmed, in milliseconds; 0 before the first. */
  async confirmedAt(): Promise<number> {
    const record = await this.inside("h2", "cat data/standby/copy.json 2> /dev/null || echo {}");
    return ((JSON.parse(record) as { confirmed?: { at: number } }).confirmed?.at ?? 0) * 1000;
  }

  /** Adds a rating, and waits until the standby has it. */
  async rate(host: string, rating: string): Promise<void> {
    await this.ratings(host, rating);
    const now = Date.now();
    expect(await until(async () => (await this.confirmedAt()) > now, 300_000, 1000)).toBe(true);
  }

  /** The host of each training loop that runs. */
  async loops(): Promise<string[]> {
    const script = `for one in /proc/[0-9]*/cmdline; do tr '\\0' ' ' < $one; echo; done 2> /dev/null`;
    const hosts = VOTERS.filter((host) => this.fleet.lab.isUp(host));
    const found = hosts.map(async (host) =>
      (await this.inside(host, script))
        .split("\n")
        .filter((line) => /^\S*python\S* scripts\/master_loop\.py/.test(line))
        .map(() => host),
    );
    return (await Promise.all(found)).flat();
  }

  /** Nothing of the machine or its disk is left. */
  async destroy(host: string): Promise<void> {
    await this.fleet.lab.recreate(host);
    await this.fleet.lab.break(host, "off");
  }
}
