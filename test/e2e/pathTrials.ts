/** Cuts the paths of a mesh and kills its forwarders, and measures how its daemons recover. */

import { setTimeout as sleep } from "node:timers/promises";
import { Cuts, EDGE, type Rule, tailnet } from "./cuts";
import { type MeshLab } from "./meshLab";
import { quickest } from "./quickest";

export const SECRET = "planted-identity-secret-of-the-lab";
/** Limit in seconds for regaining contact with a majority of voters, at default settings. */
const MOST_SECONDS = 45;

export class PathTrials {
  readonly cuts: Cuts;
  readonly measured: Record<string, number> = {};
  private standing: readonly Rule[] = [];
  private watch: ReturnType<MeshLab["watch"]> | undefined;

  constructor(private readonly mesh: MeshLab) {
    this.cuts = new Cuts(mesh.fleet.lab, "h1");
  }

  /** Makes the next `up` give every host a path over the tailnet and one over its tunnel. */
  async switchOn(settings: object = {}): Promise<void> {
    const { fleet } = this.mesh;
    await fleet.setSecret("p2p:identitySecret", SECRET);
    fleet.configure("p2p:paths", settings);
    fleet.edit(["p2p_discovery", "methods"], ["tailscale", "cloudflare"]);
  }

  /** Returns each host with the process ID of its forwarder. */
  forwarders(hosts: readonly string[]) {
    return Promise.all(hosts.map(async (host) => [host, (await this.mesh.summary(host))?.pid]));
  }

  /** Waits for a whole mesh on the tailnet with one leader, and watches it until `expectNothingSeen`. */
  async beginWatch(): Promise<void> {
    const { fleet, hosts } = this.mesh;
    await this.mesh.whole();
    expect(await fleet.leadership(hosts)).toEqual({ leaders: ["h1"], granted: true });
    this.watch = this.mesh.watch();
    expect(await this.mesh.allOn("tailscale")).toBe(true);
  }

  /** Checks that no daemon has shown another address, another leader or a dead node. */
  async expectNothingSeen(): Promise<void> {
    if (!this.watch) throw new Error("the mesh was not watched");
    this.measured["longest silence between two nodes"] = this.watch.longestSilence();
    const looks = await this.watch.stop();
    process.stdout.write(`paths: looked at all daemons ${looks.length} times\n`);
    const different = looks.filter(
      ({ addresses, leaders, down }) =>
        addresses.join() !== this.mesh.expectedAddresses.join() ||
        leaders.join() !== "h1" ||
        down.length > 0,
    );
    expect(different).toEqual([]);
    expect(looks.length).toBeGreaterThan(0);
  }

  /**
   * Replaces the last cut, and checks that every host regains the voters in time.
   * @param again restores the state before the cut, for another try
   */
  async cut(name: string, rules: readonly Rule[], again?: () => Promise<void>): Promise<void> {
    const regainedWith = async (set: readonly Rule[]) => {
      await this.cuts.set(...set);
      return this.mesh.regained();
    };
    const undo = again ?? (async () => void (await regainedWith(this.standing)));
    const seconds = await quickest(name, MOST_SECONDS, () => regainedWith(rules), undo);
    this.measured[name] = seconds;
    this.standing = rules;
    expect(seconds).toBeLessThanOrEqual(MOST_SECONDS);
  }

  /** Cuts both paths twice for this long. The edge comes back the first time, and the tailnet the second. */
  async cutBoth(seconds: number): Promise<void> {
    const after = seconds > 0 ? ` after ${seconds} s` : "";
    const cutBoth = async () => {
      // Otherwise two long cuts are one for a pair that has had no heartbeat between them.
      if (seconds > 0) await this.mesh.withoutFailures();
      await this.cuts.set(...tailnet(), ...EDGE);
      await this.mesh.everybodyIsCutOff();
      await sleep(seconds * 1000);
    };
    await cutBoth();
    await this.cut(`both cut, edge back${after}`, tailnet(), cutBoth);
    await cutBoth();
    await this.cut(`both cut, tailnet back${after}`, EDGE, cutBoth);
  }

  /** Kills a host's forwarder, and checks that no daemon restarts or misses more than one heartbeat. */
  async loseForwarder(host: string): Promise<void> {
    const { fleet, hosts } = this.mesh;
    const before = await fleet.startTimes(hosts);
    /** @returns the highest number of consecutive failed heartbeats that any daemon counted */
    const kill = async (): Promise<number> => {
      await this.mesh.regained();
      const old = (await this.mesh.summary(host))?.pid;
      if (old === undefined) throw new Error(`${host}: no forwarder`);
      const during = this.mesh.watch();
      await fleet.lab.inside(host, ["kill", "-9", String(old)]);
      this.measured[`forwarder of ${host} killed`] = await this.mesh.regained();
      const looks = await during.stop();
      expect((await this.mesh.summary(host))?.pid).not.toBe(old);
      return Math.max(...looks.map(({ mostFailures }) => mostFailures));
    };
    let failures = await kill();
    // On a slow machine the forwarder's restart may take longer than the heartbeat interval, so this is repeated.
    for (let tries = 1; failures > 1 && tries < 3; tries += 1) failures = await kill();
    this.measured[`failed heartbeats in a row, forwarder of ${host} killed`] = failures;
    expect(failures).toBeLessThanOrEqual(1);
    expect(await fleet.startTimes(hosts)).toEqual(before);
  }
}
