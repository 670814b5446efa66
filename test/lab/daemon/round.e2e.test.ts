/** The round from a game to a promoted model, with what `p2p:ringrift` gives the stand-ins. */

import { execFileSync } from "node:child_process";
import { createHash, randomBytes } from "node:crypto";
import * as fs from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { eventually } from "../../eventually";
import { describeUnless } from "../../skip";
import { deployLeader, LEADER } from "./deployedLeader";
import { fakeSsh, type Node, node, withGpu } from "./nodes";
import { checkout, cleanUp, getJson, prepareStandIns, type StandIn } from "./standIn";
import { ensureCommand } from "./venv";

prepareStandIns();
afterEach(cleanUp);

const WORKER = "127.23.13.2";
const CANDIDATE = "models/candidate_square8_2p.pth";
const CHAMPION = "models/canonical_square8_2p.pth";
const REGISTRY = `import sqlite3
print(*sqlite3.connect("data/model_registry/registry.db").execute("SELECT file_hash FROM versions").fetchone())`;

const logged = (one: StandIn, text: string) =>
  eventually(() => one.stdout().includes(text) || undefined);
const checksum = (dir: string, file: string) =>
  createHash("sha256")
    .update(fs.readFileSync(join(dir, file)))
    .digest("hex");
const played = (one: StandIn) =>
  one.stdout().match(/(?<=\[Gauntlet\] played .*SHA-256 )\w+/g) ?? [];
const history = async ({ at }: Node) =>
  (await getJson(`http://${at}/work/history?limit=5000`)).history;
const pending = async ({ at }: Node) => (await getJson(`http://${at}/work/status`)).pending;

function writeModel(dir: string, file: string): void {
  fs.mkdirSync(join(dir, "models"), { recursive: true });
  fs.writeFileSync(join(dir, file), randomBytes(4096));
}

/** Prepares the leader `a` and the worker `b`, and starts the leader's daemon. */
async function fleet(ringrift: unknown = true, env: Record<string, string> = {}) {
  const [dir, workerDir, ssh] = [checkout(), checkout(), fakeSsh()];
  const hosts = {
    a: { tailscale_ip: LEADER, ringrift_path: dir },
    b: { tailscale_ip: WORKER, ringrift_path: workerDir },
  };
  for (const one of [dir, workerDir]) {
    const text = stringify({ preferred_leader: "a", hosts });
    fs.writeFileSync(join(one, "config/distributed_hosts.yaml"), text);
    fs.mkdirSync(join(one, "data/training"), { recursive: true });
  }
  const leader = await deployLeader({ settings: { ringrift }, dir, systemPath: ssh.PATH, env });
  const daemon = await leader.startDaemon();
  const often = { PATH: withGpu(ssh.PATH), RINGRIFT_STANDIN_CLAIM_SECONDS: "0.1" };
  return {
    ...leader,
    dir,
    workerDir,
    daemon,
    startWorker: (more = {}) => node("b", WORKER, { ...often, ...more }, daemon.at, workerDir),
    playGame() {
      const game = "data/games/synced/b/p2p/square8_2p/first";
      execFileSync("python3", ["scripts/play_game.py", game, "0"], { cwd: dir });
    },
    async restartDaemon() {
      daemon.signal("SIGKILL");
      await daemon.ended;
      return leader.startDaemon();
    },
  };
}

describeUnless(!ensureCommand("rsync") && "needs rsync")("with a worker", () => {
  it("the daemon gets one training and one evaluation, also after its restart", async () => {
    // Only the product's variable keeps Raft from granting the loop its lock.
    const lab = await fleet(true, { RINGRIFT_STANDIN_ASSUME_INSTALLED: "pysyncobj" });
    const [worker, loop] = await Promise.all([lab.startWorker(), lab.startLoop()]);
    lab.playGame();
    await logged(loop, "promoted");
    const champion = checksum(lab.dir, CHAMPION);
    expect([played(worker), played(loop)]).toEqual([[champion], []]);
    const registered = execFileSync("python3", ["-c", REGISTRY], { cwd: lab.dir });
    expect(String(registered).trim()).toBe(champion);
    expect(fs.readdirSync(join(lab.workerDir, "models")).sort()).toEqual([
      "candidate_square8_2p.pth",
      expect.stringMatching(/^candidate_square8_2p_\d{8}_\d{6}\.pth$/),
      expect.stringMatching(/^candidate_square8_2p_\d{8}_\d{6}\.pth$/),
    ]);

    const restarted = await lab.restartDaemon();
    await eventually(() => /(GET \/work\/claim.*){3}/s.test(restarted.stdout()) || undefined);
    const config = { candidate_model: CANDIDATE, board_type: "square8", num_players: 2 };
    expect(await history(restarted)).toMatchObject([
      { work_type: "gauntlet", status: "completed", config, result: { passed: true, elo: 1700 } },
      { work_type: "training", status: "completed", config: { source: "queue_populator" } },
    ]);
  });

  it.each([
    ["a mended worker plays the leader's candidate", "0"],
    ["an unmended worker plays its own file, and the leader's is promoted", "1"],
  ])("%s", async (_, unmended) => {
    const lab = await fleet();
    for (const dir of [lab.dir, lab.workerDir]) writeModel(dir, CANDIDATE);
    const [leaders, own] = [checksum(lab.dir, CANDIDATE), checksum(lab.workerDir, CANDIDATE)];
    const [worker, loop] = await Promise.all([
      lab.startWorker({ RINGRIFT_STANDIN_PLAY_OWN_MODEL: unmended }),
      lab.startLoop(),
    ]);
    await logged(loop, "promoted");
    expect(played(worker)).toEqual([unmended === "1" ? own : leaders]);
    expect(checksum(lab.dir, CHAMPION)).toBe(leaders);
    expect(checksum(lab.workerDir, CANDIDATE)).toBe(own);
  });
});

describe("without the product's variables", () => {
  it("the loop's jobs reach the daemon only at its start, and evaluations never do", async () => {
    const lab = await fleet({ evaluations: false });
    writeModel(lab.dir, CANDIDATE);
    const loop = await lab.startLoop();
    await logged(loop, "promoted");
    expect(played(loop)).toEqual([checksum(lab.dir, CHAMPION)]);
    expect(await pending(lab.daemon)).toEqual([]);
    const { by_type } = await getJson(`http://${(await lab.restartDaemon()).at}/work/status`);
    expect(by_type).toEqual({ hyperparam_sweep: 1000 });
  });

  it("an evaluation has a twin in the daemon's file, and Raft lets the loop queue training", async () => {
    const lab = await fleet(true, {
      RINGRIFT_WORK_QUEUE_DB: "",
      RINGRIFT_RAFT_ENABLED: "true",
      RINGRIFT_STANDIN_ASSUME_INSTALLED: "pysyncobj",
    });
    writeModel(lab.dir, CANDIDATE);
    lab.playGame();
    await logged(await lab.startLoop(), "forwarded gauntlet");
    expect(await pending(lab.daemon)).toContainEqual(
      expect.objectContaining({ config: expect.objectContaining({ source: "training_trigger" }) }),
    );
    const { by_type } = await getJson(`http://${(await lab.restartDaemon()).at}/work/status`);
    expect(by_type).toMatchObject({ gauntlet: 2 });
  });
});
