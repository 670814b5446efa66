import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { projectRoot } from "../../components/projectRoot";
import { LabFleet } from "./labFleet";
import { smallLab } from "./smallLab";
import { changeEveryHost } from "./trial";
import { onLab } from "../onLab";

// CI has the decisions in test/simulation/rollout.test.ts, and what a real host answers in contract.test.ts.

const VOTERS = ["h1", "h2", "h3"];
const WORKERS = ["h4", "h5", "h6"];
const LIVE = [...VOTERS, ...WORKERS];
/** Join for the last test only: an unused address, a host without network, and an sshd that does not respond. */
const DEAD = ["c1", "c2", "d1"];
const TOKEN = "planted-cluster-token-77ab10";

// The tests build on each other, because runs take most of the time here.
onLab("what a run refuses", () => {
  const folder = mkdtempSync(join(tmpdir(), "quorum-"));
  let fleet: LabFleet;
  /** Inventory entries of hosts that are added later. */
  const aside = new Map<string, unknown>();
  let pinned: unknown;

  beforeAll(async () => {
    const files = smallLab(folder, { hosts: [...LIVE, ...DEAD], voters: VOTERS, dead: ["d1"] });
    fleet = await LabFleet.up(files);
    await fleet.stopQuickly(LIVE);
    for (const host of DEAD) {
      aside.set(host, fleet.get(["hosts", host]));
      fleet.edit(["hosts", host], undefined);
    }
    const policy = ["p2p:policy.maxUnreachable", "50%"];
    expect(await fleet.pulumi("config", "set", "--path", ...policy)).toMatchObject({ code: 0 });
    await fleet.setSecret("p2p:clusterToken", TOKEN);
    pinned = fleet.get(["hosts", "h6", "ssh_host_key"]);
    fleet.edit(["hosts", "h6", "ssh_host_key"], undefined);
  });

  afterAll(async () => {
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true });
  });

  const statesOf = async (hosts: readonly string[]): Promise<(string | undefined)[]> => {
    const outputs = (await fleet.outputs()) as { hosts: Record<string, { state: string }> };
    return hosts.map((host) => outputs.hosts[host]?.state);
  };

  const healthy = (hosts: readonly string[]): string[] => hosts.map(() => "healthy");

  /** Which of these hosts' daemons have restarted since. */
  const restartedSince = async (before: Record<string, number | null>): Promise<string[]> => {
    const now = await fleet.startTimes(Object.keys(before));
    return Object.keys(before).filter((host) => now[host] !== before[host]);
  };

  it("sends no secret and no change to a host without a pinned key", async () => {
    const printed = await fleet.mustUp();
    expect(printed).toMatch(/h6\s.*warning: untrusted: no ssh_host_key is pinned/);
    expect(await statesOf(["h6"])).toEqual(["untrusted"]);
    const found = await fleet.lab.inside("h6", [
      "sh",
      "-c",
      `ls -d /opt/ringrift-p2p /etc/ringrift /var/log/ringrift-p2p /etc/systemd/system/ringrift* 2>/dev/null
token() { printf %s%s planted-cluster -token-77ab10; }
token | grep -rlsF -f - /etc /opt /var /root /home /tmp /workspace /run; true`,
    ]);
    expect(found.stdout).toBe("");
  });

  it("excludes only the host whose key has changed, and names it", async () => {
    fleet.edit(["hosts", "h6", "ssh_host_key"], pinned);
    await fleet.lab.inside("h6", [
      "sh",
      "-c",
      "rm /etc/ssh/ssh_host_*; ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key; systemctl restart ssh",
    ]);
    const before = await fleet.startTimes(LIVE);
    changeEveryHost(fleet);
    const printed = await fleet.mustUp();
    expect(printed).toMatch(
      /h6\s.*warning: unreachable: the host key has changed: pinned ssh-ed25519 SHA256:/,
    );
    expect(await restartedSince(before)).toEqual(["h1", "h2", "h3", "h4", "h5"]);
    const argv = [process.execPath, "bin/fleet.js", "trust", "--replace", "h6", "--yes", "--file"];
    const trusted = await fleet.lab.exec([...argv, fleet.lab.inventory], { cwd: projectRoot() });
    expect(trusted).toMatchObject({ code: 0 });
  });

  it("takes little longer with three of nine hosts dead", async () => {
    const timed = async (): Promise<{ all: number; looking: number }> => {
      const begun = Date.now();
      const printed = await fleet.mustUp();
      const looking = Number(/probed \d+ hosts in ([\d.]+) s/.exec(printed)?.[1]);
      return { all: (Date.now() - begun) / 1000, looking };
    };
    type Times = Awaited<ReturnType<typeof timed>>;
    const told = ({ all, looking }: Times) => `${all.toFixed(1)} s (looking ${looking} s)`;
    await fleet.lab.break("c1", "cut");
    await fleet.lab.break("c2", "stalled-sshd");
    // The limit is 10 s; the factor allows for load that changes between two runs. If the load changes by more than
    // that, the comparison is invalid and both runs are measured again.
    const isLittle = (alone: Times, among: Times): boolean =>
      among.all < 1.5 * alone.all + 10 && among.looking < 1.5 * alone.looking + 10;
    let little = false;
    for (let tries = 0; !little && tries < 4; tries += 1) {
      for (const host of DEAD) fleet.edit(["hosts", host], undefined);
      changeEveryHost(fleet);
      const alone = await timed();
      expect(await statesOf(LIVE)).toEqual(healthy(LIVE));
      for (const [host, entry] of aside) fleet.edit(["hosts", host], entry);
      changeEveryHost(fleet);
      const among = await timed();
      process.stdout.write(`six hosts alone ${told(alone)}, with three dead ${told(among)}\n`);
      const { debt } = (await fleet.outputs()) as { debt: object };
      expect(Object.keys(debt).sort()).toEqual(DEAD);
      expect(await statesOf(LIVE)).toEqual(healthy(LIVE));
      little = isLittle(alone, among);
    }
    expect(little).toBe(true);
  });
});
