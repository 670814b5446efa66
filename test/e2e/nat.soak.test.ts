import { setTimeout } from "node:timers/promises";
import { until } from "../../lab/fleet/until";
import { onLab } from "../onLab";
import { Cuts, EDGE, tailnet } from "./cuts";
import { type LabFleet } from "./labFleet";
import { MeshLab } from "./meshLab";
import { expectRound, HOSTS, natLab } from "./natLab";

const RELAY = ["tcp dport 8779", "tcp sport 8779"];
const VOTERS = ["h1", "h2"];

onLab("a fleet behind NAT, on all three networks", () => {
  const gaps: Record<string, number> = {};
  let fleet: LabFleet;
  let mesh: MeshLab;
  let started: object;

  /** Returns the longest time for which the leader has had no heartbeat of a node during the work. */
  async function longestGap(work: Promise<void>): Promise<number> {
    const ended = work.then(() => true);
    let longest = 0;
    while (!(await Promise.race([ended, setTimeout(500, false)]))) {
      const peers = Object.values((await mesh.status("h1"))?.all_peers ?? {});
      longest = Math.max(longest, ...peers.map((peer) => peer.seconds_since_heartbeat));
    }
    return longest;
  }

  async function expectPath(path: string): Promise<void> {
    const active = async () => (await mesh.summary("c1"))?.watched["h1"]?.active;
    await until(async () => (await active()) === path, 240_000, 1_000);
    expect(await active()).toBe(path);
  }

  async function mend(): Promise<void> {
    await new Cuts(fleet.lab, "h2").set();
    const works = async () => (await mesh.summary("c1"))?.watched["h1"]?.up.length === 3;
    expect(await until(works, 300_000, 1_000)).toBe(true);
  }

  beforeAll(async () => {
    fleet = await natLab(VOTERS, { with: ["tailnet", "cloudflare"] });
    mesh = new MeshLab(fleet, HOSTS, VOTERS);
    await fleet.mustUp();
    started = await fleet.startTimes(HOSTS);
  });
  afterAll(async () => {
    process.stdout.write(`longest gaps in heartbeats, in seconds: ${JSON.stringify(gaps)}\n`);
    await (fleet as LabFleet | undefined)?.lab.down();
  });

  // Each step adds a cut to those before it, unless it mends them first. No run happens in between.
  it.each([
    { step: "without the relay", mends: true, cuts: RELAY, path: "tailscale" },
    { step: "over the tailnet alone", cuts: [...RELAY, ...EDGE], path: "tailscale" },
    { step: "without the tunnels", cuts: EDGE, path: "tailscale" },
    { step: "over the relay alone", cuts: [...EDGE, ...tailnet()], path: "relay:h2" },
    { step: "with a new address", cuts: [...EDGE, ...tailnet()], path: "relay:h2", moves: true },
    { step: "without the tailnet", mends: true, cuts: tailnet(), path: "cloudflare" },
    { step: "over the tunnels alone", cuts: [...tailnet(), ...RELAY], path: "cloudflare" },
  ])("goes round $step", async ({ step, mends, cuts, path, moves }) => {
    if (mends) await mend();
    await new Cuts(fleet.lab, "h2").set(...cuts);
    if (moves) await fleet.lab.break("c1", "new-address");
    gaps[step] = await longestGap(expectPath(path).then(() => expectRound(fleet)));
    expect(await fleet.startTimes(HOSTS)).toEqual(started);
  });
});
