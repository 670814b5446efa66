import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type LeaderStatus } from "../../cli/shared/health/fleetStatus";
import { RINGRIFT_COPIES } from "../../components/ringrift/copies";
import { until } from "../../lab/fleet/until";
import { eventually } from "../eventually";
import { onLab } from "../onLab";
import { switchLeaderOff } from "./deadLeader";
import { LabFleet } from "./labFleet";
import { smallLab } from "./smallLab";

// Three voters with path forwarders, on systemd (h1, h2) and on our own supervisord (c2). The stand-in behaves as if
// the Raft library were installed.

jest.setTimeout(900_000);

const HOSTS = ["h1", "h2", "c2"];
const KNOBS = ["ASSUME_INSTALLED=pysyncobj,paramiko", "CLAIM_SECONDS=2", "TRAINING_SECONDS=3000"]
  .map((knob) => `RINGRIFT_STANDIN_${knob}`)
  .join(" ");
const CANDIDATES = {
  from: "workers",
  to: "leader",
  files: ["models/candidate_*.pth"],
  into: "data/candidates",
  interval: 2,
};

const oneLine = (text: string) => text.replace(/[\s│]+/g, " ");

onLab("the leader", () => {
  const folder = mkdtempSync(join(tmpdir(), "leader-"));
  let fleet: LabFleet;

  const leader = (...args: string[]) => fleet.command("leader", "--stack", "lab", ...args);
  const look = async () => JSON.parse((await leader("--json")).stdout) as LeaderStatus;

  /** Waits until all three daemons answer and agree on this leader. */
  async function expectOnly(name: string): Promise<void> {
    const followers = [{ leader: name, hosts: HOSTS.filter((host) => host !== name).sort() }];
    const agree = async () =>
      JSON.stringify((await look()).followers) === JSON.stringify(followers);
    await until(agree, 240_000, 2_000);
    expect(await look()).toMatchObject({ state: "one", leaders: [name], followers, silent: [] });
  }

  const inCheckout = (host: string, command: string) =>
    fleet.on(host, `cd ${String(fleet.get(["hosts", host, "ringrift_path"]))} && ${command}`);

  /** Lets h2 train for this leader. @returns what ends the job, and checks that its model reaches the next leader */
  async function trainOnH2(from: string, board: string): Promise<(to: string) => Promise<void>> {
    const config = { board_type: board, num_players: 2, target_node: "h2" };
    const model = `models/candidate_${board}_2p.pth`;
    await inCheckout("h2", `head -c 9999 /dev/urandom > data/training/${board}_2p.npz`);
    const job = JSON.stringify({ work_type: "training", config });
    await fleet.on(from, `curl -sf -d '${job}' 127.0.0.1:8770/work/add`);
    const pid = await eventually(
      () => fleet.on("h2", `pgrep -f '[t]rain_model.py.*${board}'`),
      500,
    );
    const started = await fleet.startTimes(["h2"]);
    return async (to) => {
      expect(await fleet.startTimes(["h2"])).toEqual(started);
      await fleet.on("h2", `kill -USR1 ${pid}`);
      // The copier makes no second copy if the leader's daemon has fetched the model first.
      const sum = `{ cksum < data/candidates/h2/${model} || cksum < ${model}; }`;
      const sumOn = (host: string) => eventually(() => inCheckout(host, sum), 500);
      expect(await sumOn(to)).toBe(await sumOn("h2"));
    };
  }

  beforeAll(async () => {
    fleet = await LabFleet.up(smallLab(folder, { hosts: HOSTS, voters: HOSTS }));
    await fleet.stopQuickly(HOSTS);
    for (const host of HOSTS) await inCheckout(host, `printf '%s\\n' ${KNOBS} >> .env.local`);
    fleet.edit(["hosts", "c2", "p2p_public_host"], fleet.lab.machine("c2").address);
    fleet.edit(["hosts", "c2", "p2p_public_port"], 8779);
  });
  afterAll(async () => {
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true });
  });

  it("is the only one, and the recap names it", async () => {
    expect(await fleet.mustUp()).toMatch(/Leader: (waiting for )?h1/);
    await expectOnly("h1");
  });

  it("moves with one edit and one run, the old one first, while a worker trains on", async () => {
    const finish = await trainOnH2("h1", "hex8");
    const trainingFiles = { ...RINGRIFT_COPIES["training-files"], to: "workers" };
    fleet.configure("p2p:copies", { "training-files": trainingFiles, candidates: CANDIDATES });
    expect(await leader("c2", "--write")).toMatchObject({ code: 0 });
    const { stdout, stderr } = await fleet.pulumi("preview");
    expect(oneLine(stdout + stderr)).toContain("Leader: h1 now; up makes c2 the leader");
    await fleet.mustUp();
    await expectOnly("c2");
    const started = await fleet.startTimes(["h1", "c2"]);
    expect(started["h1"]).toBeLessThan(started["c2"]!);
    await finish("c2");
  });

  it("moves back while the old one is dead", async () => {
    expect((await look()).leaders).toEqual(["c2"]);
    const finish = await trainOnH2("c2", "square8");
    await switchLeaderOff(fleet, "c2");
    await leader("h1", "--write");
    const { stdout, stderr } = await fleet.up();
    expect(oneLine(stdout + stderr)).toMatch(/Leader: (waiting for )?h1/);
    expect(oneLine(stdout + stderr)).toContain("c2, the old leader, still has its flag");
    await finish("h1");
  });

  it("stays the only one when the old one returns with its flag, without a run", async () => {
    await fleet.lab.heal("c2");
    await expectOnly("h1");
    const release = await fleet.on("c2", "cat /opt/ringrift-p2p/current/release.json");
    expect(release).toContain('"RINGRIFT_IS_COORDINATOR": "true"');
  });

  it("leaves nothing to do after the next run", async () => {
    expect(oneLine(await fleet.mustUp())).not.toContain("the old leader");
    expect((await fleet.outputs())["leader"]).toMatchObject({ node: "h1", term: 3, pending: [] });
    expect(await fleet.steps()).toEqual([]);
  });
});
