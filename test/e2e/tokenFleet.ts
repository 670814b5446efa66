/** A lab for the tests of the cluster token. */

import { join } from "node:path";
import { until } from "../../lab/fleet/until";
import { LabFleet } from "./labFleet";
import { PeerWatch, type Watched } from "./peerWatch";

export const HOSTS = ["s1", "s2", "s3"];
const QUORUM = 2;
export const REFUSED = HOSTS.map(() => "refused");
const fixture = (name: string): string => join(__dirname, "fixtures", name);

export class TokenFleet {
  private constructor(
    readonly fleet: LabFleet,
    private readonly name: string,
  ) {}

  /** Starts three voters that know each other and have a token. */
  static async up(name: string, settings: Readonly<Record<string, unknown>>): Promise<TokenFleet> {
    const fleet = await LabFleet.up({
      inventory: fixture("three.yaml"),
      machines: fixture("threeMachines.yaml"),
    });
    const tokens = new TokenFleet(fleet, name);
    await fleet.stopQuickly(HOSTS);
    for (const [key, value] of Object.entries(settings)) fleet.configure(key, value);
    await fleet.setSecret("p2p:clusterToken", "planted-first-token");
    await fleet.mustUp();
    await tokens.meet();
    return tokens;
  }

  /** Each daemon's response, on its own host, to a request that changes state. */
  async posts(token?: string): Promise<("refused" | "let in")[]> {
    const header = token === undefined ? [] : ["-H", `Authorization: Bearer ${token}`];
    const ask = async (host: string) => {
      const words = ["-s", "-m", "60", "-o", "/dev/null", "-w", "%{http_code}", "-X", "POST"];
      const more = ["-d", "{}", "-H", "Content-Type: application/json", ...header];
      const argv = ["curl", ...words, ...more, "http://127.0.0.1:8770/heartbeat"];
      const { stdout } = await this.fleet.lab.inside(host, argv);
      if (!/^[245]/.test(stdout)) throw new Error(`${host}: no answer: ${stdout}`);
      return stdout === "401" ? "refused" : "let in";
    };
    return Promise.all(HOSTS.map(ask));
  }

  /** Each host's response to an unauthenticated request on a port. */
  async strangers(port: number): Promise<string[]> {
    const ask = async (host: string) => {
      const url = `http://${this.fleet.lab.machine(host).address}:${port}/heartbeat`;
      const words = ["-s", "-m", "10", "-o", "/dev/null", "-w", "%{http_code}", "-X", "POST"];
      return (await this.fleet.lab.exec(["curl", ...words, url])).stdout;
    };
    return Promise.all(HOSTS.map(ask));
  }

  async meet(): Promise<void> {
    const count = async (host: string) => {
      const url = "http://127.0.0.1:8770/status?no_cache=true";
      const { code, stdout } = await this.fleet.lab.inside(host, ["curl", "-s", "-m", "60", url]);
      return code === 0 ? (JSON.parse(stdout) as { alive_peers: number }).alive_peers : 0;
    };
    const all = async () => (await Promise.all(HOSTS.map(count))).every((peers) => peers === 2);
    expect(await until(all, 400_000, 300)).not.toBeNull();
  }

  /** Runs `up` while polling the daemons; prints and returns the results. */
  async watch(what: string, change: () => Promise<unknown>): Promise<Watched> {
    const watch = PeerWatch.start(this.fleet.lab, HOSTS);
    try {
      await change();
      await this.meet();
    } finally {
      // Includes late effects.
      await new Promise((resolve) => setTimeout(resolve, 1000));
    }
    const seen = await watch.stop(QUORUM);
    const { lost, ...numbers } = seen;
    const told = JSON.stringify({ ...numbers, lost: lost.length });
    process.stdout.write(`token ${this.name}: ${what}: ${told}\n`);
    return seen;
  }

  /** Hosts by the content of their token files. */
  async held(): Promise<string[]> {
    const cat = (host: string) => this.fleet.on(host, "cat /etc/ringrift/cluster-token-*");
    return Promise.all(HOSTS.map(cat));
  }
}

/** One restart at a time, without effect on other daemons; polling may miss a fast restart. */
export function expectWaves({ lost, mostAway, withoutQuorum }: Watched): void {
  expect({ lost, withoutQuorum }).toEqual({ lost: [], withoutQuorum: 0 });
  expect(mostAway).toBeLessThanOrEqual(1);
}
export const ONE_EACH = Object.fromEntries(HOSTS.map((host) => [host, 1]));
