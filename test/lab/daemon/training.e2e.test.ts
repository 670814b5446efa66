/** The stand-in at work: who leads, whom it restarts, and where games and models go. */

import { createHash, randomBytes } from "node:crypto";
import * as fs from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { eventually } from "../../eventually";
import { describeUnless } from "../../skip";
import { fakeSsh, LEADS, type Node, node, withGpu } from "./nodes";
import { checkout, cleanUp, getJson, prepareStandIns, start } from "./standIn";
import { ensureCommand } from "./venv";

prepareStandIns();
afterEach(cleanUp);

const A = "127.23.5.1";
const B = "127.23.5.2";

const status = ({ at }: Node) => getJson(`http://${at}/status?no_cache=true`);
const post = ({ at }: Node, path: string, body: object) =>
  fetch(`http://${at}${path}`, { method: "POST", body: JSON.stringify(body) });
const logged = (one: Node, pattern: RegExp) => eventually(() => pattern.exec(one.stdout())?.[0]);
const writeHosts = (dir: string, inventory: object) =>
  fs.writeFileSync(join(dir, "config", "distributed_hosts.yaml"), stringify(inventory));

it("does not start on pydantic 1", async () => {
  const dir = checkout();
  fs.writeFileSync(join(dir, "pydantic.py"), 'VERSION = "1.10.4"\n');
  const daemon = start({ dir, args: ["--no-zombie-check", "--help"] });
  expect((await daemon.ended).code).toBe(1);
  expect(daemon.stderr()).toContain("pydantic 2 is required, found 1.10.4");
});

describe("a node without the coordinator flag", () => {
  const RAFT = {
    RINGRIFT_STANDIN_ASSUME_INSTALLED: "pysyncobj",
    RINGRIFT_STANDIN_RAFT_SECONDS: "0",
  };

  it.each([
    ["leader", "Raft has no partner's address", RAFT, { b: { tailscale_ip: B } }],
    ["follower", "Raft is off", { ...RAFT, RINGRIFT_RAFT_ENABLED: "false" }, {}],
    ["follower", "a partner has an address", RAFT, { a: { tailscale_ip: A } }],
  ])("is a %s when %s", async (role, _, env, hosts) => {
    const b = await node("b", B, env, "", checkout(stringify({ hosts })));
    expect((await status(b)).role).toBe(role);
  });

  it("leads if preferred_leader named it at its start", async () => {
    const a = await node("a", A, {}, "", checkout("preferred_leader: a\n"));
    writeHosts(a.dir, { preferred_leader: "b" });
    const b = await node("b", B, {}, a.at);
    await eventually(async () => (await status(b)).leader_id === "a" || undefined);
    expect(await status(a)).toMatchObject({ role: "leader", effective_leader_id: "a" });
  });
});

it.each([
  ["RemoteP2PRecovery", "RINGRIFT_CLUSTER_HEALING_ENABLED", "ClusterHealing"],
  ["ClusterHealing", "RINGRIFT_REMOTE_P2P_RECOVERY_ENABLED", "RemoteP2PRecovery"],
])("%s logs in to a missing node, while %s=0 stops the other loop", async (loop, off, other) => {
  const ssh = fakeSsh();
  const hosts = {
    b: { tailscale_ip: B, status: "ready" },
    gone: { tailscale_ip: "127.23.5.9", status: "ready" },
  };
  const env = {
    ...LEADS,
    PATH: ssh.PATH,
    RINGRIFT_STANDIN_ASSUME_INSTALLED: "paramiko",
    RINGRIFT_CLUSTER_HEALING_INTERVAL: "0.2",
    RINGRIFT_REMOTE_P2P_RECOVERY_INTERVAL: "0.2",
    [off]: "0",
  };
  const b = await node("b", B, {});
  const a = await node("a", A, env, b.at, checkout(stringify({ hosts })));
  await logged(a, new RegExp(`(\\[${loop}\\] logging in to gone.*){3}`, "s"));
  expect(ssh.calls()).toContain("root@127.23.5.9");
  expect(ssh.calls()).not.toContain(B);
  expect(a.stdout()).not.toContain(other);
});

it("tries to restart the old unit of a silent peer, whatever is switched off", async () => {
  const ssh = fakeSsh();
  const env = {
    ...LEADS,
    PATH: ssh.PATH,
    RINGRIFT_CLUSTER_HEALING_ENABLED: "0",
    RINGRIFT_REMOTE_P2P_RECOVERY_ENABLED: "0",
    RINGRIFT_P2P_PEER_TIMEOUT: "1",
    RINGRIFT_STANDIN_UNIT_RESTART_SECONDS: "0.2",
  };
  const b = await node("b", B, { RINGRIFT_STANDIN_CRASH_AFTER_SECONDS: "15" });
  const a = await node("a", A, env, b.at);
  await logged(a, /restart of the unit on b/);
  expect(ssh.calls()).toContain(" sudo systemctl restart ringrift-p2p");
});

it("writes games below a doubled folder, which the manifest lists only through a link", async () => {
  const a = await node("a", A, { RINGRIFT_STANDIN_MANIFEST_SECONDS: "0" });
  const manifest = async () =>
    (await getJson(`http://${a.at}/data_manifest`)).manifest as { selfplay_games: number };
  const doubled = join(a.dir, "ai-service");
  await post(a, "/start_job", { job_id: "first" });
  const game = join(doubled, "data/selfplay/p2p/square8_2p/first/games.jsonl");
  await eventually(() => fs.readFileSync(game, "utf8").includes("winner") || undefined);
  expect(await manifest()).toMatchObject({ files: [] });

  fs.rmSync(doubled, { recursive: true });
  fs.symlinkSync(".", doubled);
  await post(a, "/start_job", { job_id: "second" });
  await eventually(async () => (await manifest()).selfplay_games === 1 || undefined);
  expect(await manifest()).toMatchObject({
    files: [{ path: "selfplay/p2p/square8_2p/second/games.jsonl" }],
  });
});

it("counts running jobs, and ends them at a clean stop", async () => {
  const env = { RINGRIFT_STANDIN_GAME_SECONDS: "600", RINGRIFT_STANDIN_STOP_SECONDS: "0" };
  const a = await node("a", A, env);
  await post(a, "/start_job", {});
  const child = await eventually(
    () => fs.readFileSync(`/proc/${a.pid}/task/${a.pid}/children`, "utf8").trim() || undefined,
  );
  expect(await getJson(`http://${a.at}/health`)).toMatchObject({
    selfplay_jobs: 1,
    training_jobs: 0,
  });
  a.signal("SIGTERM");
  expect((await a.ended).code).toBe(0);
  const isRunning = () => fs.existsSync(`/proc/${child}/cwd`);
  await eventually(() => !isRunning() || undefined);
});

describeUnless(!ensureCommand("rsync") && "needs rsync")("training", () => {
  const MODEL = "models/candidate_hex8_2p.pth";
  const WORK = { work_type: "training", config: { board_type: "hex8", num_players: 2 } };
  const data = randomBytes(4096);

  /** Starts leader `a` with training data and worker `b`, and queues one training job. */
  async function train(worker: object, top: object = { preferred_leader: "a" }) {
    const ssh = fakeSsh();
    const [leaderDir, workerDir] = [checkout(), checkout()];
    const hosts = {
      a: { tailscale_ip: A, ringrift_path: leaderDir },
      b: { ssh_port: 2222, ssh_key: "/keys/b", ringrift_path: workerDir, ...worker },
    };
    for (const dir of [leaderDir, workerDir]) {
      writeHosts(dir, { ...top, hosts });
      fs.mkdirSync(join(dir, "data/training"), { recursive: true });
    }
    fs.writeFileSync(join(leaderDir, "data/training/hex8_2p.npz"), data);
    const env = { PATH: withGpu(ssh.PATH), RINGRIFT_STANDIN_CLAIM_SECONDS: "0.2" };
    // The worker also reports to the address that the leader's heartbeats come from.
    const a = await node("a", "127.0.0.1", { ...env, ...LEADS }, "", leaderDir);
    expect((await post(a, "/work/add", WORK)).status).toBe(200);
    const b = await node("b", B, env, a.at, workerDir);
    const queue = async () => (await getJson(`http://${a.at}/work/status`)).by_status;
    return { a, b, ssh, queue };
  }

  it("moves the data to the worker and the model to the leader, by rsync", async () => {
    const { a, b, ssh } = await train({ tailscale_ip: B });
    await logged(a, /\[ModelFetch\] fetched/);
    const model = fs.readFileSync(join(a.dir, MODEL));
    expect(model.equals(fs.readFileSync(join(b.dir, MODEL)))).toBe(true);
    expect(model.includes(createHash("sha256").update(data).digest("hex"))).toBe(true);
    expect(ssh.calls().replace(/ rsync --server --sender .* \. /g, " ")).toBe(
      `-l ubuntu ${A} ${a.dir}/data/training/hex8_2p.npz\n` +
        `-p 2222 -i /keys/b -o StrictHostKeyChecking=no -o ConnectTimeout=30 -l root ${B} ${b.dir}/${MODEL}\n`,
    );
    expect((await post(b, "/work/add", WORK)).status).toBe(403);
  });

  it("counts as completed although the leader has no address to fetch the model from", async () => {
    const { a, queue } = await train({});
    await logged(a, /no address for b/);
    expect([await queue(), fs.existsSync(join(a.dir, MODEL))]).toEqual([{ completed: 1 }, false]);
  });

  it("fails after three attempts without preferred_leader", async () => {
    const { a, queue } = await train({ tailscale_ip: B }, {});
    await logged(a, /(failed on b: no_training_data:hex8_2p.*){3}/s);
    expect(await queue()).toEqual({ failed: 1 });
  });

  it("is not claimed by a worker that has it disabled", async () => {
    const { a, queue } = await train({ training_enabled: false });
    await logged(a, /GET \/work\/claim\?node_id=b\S+ HTTP\/1.1" 200/);
    expect(await queue()).toEqual({ pending: 1 });
  });
});
