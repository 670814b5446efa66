/** The stand-in's queue has the faults of the real one. */

import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { join } from "node:path";
import { eventually } from "../../eventually";
import { LEADS, type Node, node, program, withGpu } from "./nodes";
import { checkout, cleanUp, getJson, prepareStandIns } from "./standIn";

prepareStandIns();
afterEach(cleanUp);

// A worker reports to the address that the leader's heartbeats come from.
const [A, B] = ["127.0.0.1", "127.23.11.2"];
const CLAIMS = { RINGRIFT_STANDIN_CLAIM_SECONDS: "0.2" };
const HEX = { board_type: "hex8", num_players: 2 };

const get = ({ at }: Node, path: string) => getJson(`http://${at}${path}`);
const claim = (leader: Node, id: string) => get(leader, `/work/claim?node_id=${id}`);
async function post({ at }: Node, path: string, body: object): Promise<Record<string, string>> {
  const answer = await fetch(`http://${at}${path}`, { method: "POST", body: JSON.stringify(body) });
  expect(answer.status).toBe(200);
  return (await answer.json()) as Record<string, string>;
}
async function add(leader: Node, work_type: string, more: object = {}) {
  const { work_id } = await post(leader, "/work/add", { work_type, config: HEX, ...more });
  return { work_id };
}
const firstInHistory = (leader: Node, status: string) =>
  eventually(
    async () => ((await get(leader, `/work/history?status=${status}`)).history as object[])[0],
  );

it("keeps claims over a restart, and believes every report", async () => {
  const before = await node("a", A, LEADS);
  const second = await add(before, "selfplay");
  const first = await add(before, "selfplay", { priority: 200 });
  expect(await claim(before, "w")).toMatchObject({ work: first });
  expect(await claim(before, "w")).toEqual({ status: "no_work_available" });
  before.signal("SIGKILL");
  await before.ended;

  const a = await node("a", A, LEADS, "", before.dir);
  expect(await get(a, "/work/status")).toMatchObject({
    running: [{ ...first, claimed_by: "w" }],
    pending: [second],
    stats: { total_added: 2 },
  });
  const report = { ...first, result: { node_id: "another" } };
  expect((await post(a, "/work/complete", report)).status).toBe("completed");
  expect((await post(a, "/work/complete", report)).status).toBe("failed");
  expect((await post(a, "/work/complete", { work_id: "unknown" })).status).toBe("failed");
  expect((await post(a, "/work/cancel", first)).status).toBe("failed");
  expect((await post(a, "/work/cancel", second)).status).toBe("cancelled");
  await post(a, "/work/fail", { ...first, error: "late" });
  expect((await get(a, "/work/status")).by_status).toEqual({ pending: 1, cancelled: 1 });
});

it.each([
  ["reset_stale_claimed", { RINGRIFT_QUEUE_MAX_CLAIMED_AGE_HOURS: "0" }, {}],
  ["timeout", {}, { timeout_seconds: 0 }],
])("takes back an old claim with the error %s", async (error, env, more) => {
  const a = await node("a", A, { ...LEADS, ...env });
  await add(a, "training", more);
  await claim(a, "w");
  expect((await get(a, "/work/status")).pending).toMatchObject([{ error, claimed_by: "" }]);
});

it("records games in WAL mode, and fails the jobs that the knob names", async () => {
  const a = await node("a", A, LEADS);
  const env = { ...CLAIMS, PATH: withGpu(), RINGRIFT_STANDIN_FAIL_JOBS: "tournament" };
  const b = await node("b", B, env, a.at);
  const { work_id } = await add(a, "selfplay");
  await add(a, "tournament");
  expect(await firstInHistory(a, "failed")).toMatchObject({
    work_type: "tournament",
    claimed_by: "b",
    attempts: 3,
    error: expect.stringContaining("FAIL_JOBS"),
  });
  expect(await firstInHistory(a, "completed")).toMatchObject({ work_id, claimed_by: "b" });
  const file = join(b.dir, `ai-service/data/selfplay/p2p/hex8_2p/${work_id}/games.db`);
  const ask = `import sqlite3, sys
print(*sqlite3.connect(sys.argv[1]).execute("SELECT journal_mode, count(*) FROM pragma_journal_mode, games"))`;
  expect(execFileSync("python3", ["-c", ask, file], { encoding: "utf8" })).toBe("('wal', 1)\n");
});

it("gives no training to a node whose nvidia-smi failed at its start", async () => {
  const tools = program("nvidia-smi", "#!/bin/sh\nexit 9\n");
  const a = await node("a", A, LEADS);
  const env = { ...CLAIMS, PATH: `${tools}:/usr/bin:/bin`, RINGRIFT_STANDIN_TRAINING_SECONDS: "1" };
  const b = await node("b", B, env, a.at);
  fs.writeFileSync(join(tools, "nvidia-smi"), "#!/bin/sh\necho Some GPU\n");
  await eventually(async () => (await get(a, "/status?no_cache=true")).alive_peers || undefined);
  const training = await add(a, "training", { priority: 200 });
  await add(a, "tournament");
  expect(await firstInHistory(a, "failed")).toMatchObject({ error: "no models for a tournament" });
  expect((await get(a, "/work/status")).pending).toMatchObject([{ ...training, attempts: 0 }]);
  expect((await get(b, "/status")).self).toMatchObject({ has_gpu: false });
});

/** A checkout whose games last until it has a file `go`. */
function withSlowGames(): string {
  const dir = checkout();
  const gate = "import os, time\nwhile not os.path.exists('go'): time.sleep(0.1)\n";
  fs.writeFileSync(join(dir, "scripts/play_game.py"), gate);
  return dir;
}

it("never reports a job that outlasts the worker's patience, and claims the next", async () => {
  const a = await node("a", A, LEADS);
  const env = { ...CLAIMS, PATH: withGpu(), RINGRIFT_STANDIN_JOB_WAIT_SECONDS: "0.5" };
  const b = await node("b", B, env, a.at, withSlowGames());
  const games = async () => (await get(b, "/health")).selfplay_jobs;
  const long = await add(a, "selfplay");
  try {
    await eventually(async () => (await games()) || undefined);
    await add(a, "tournament");
    await firstInHistory(a, "failed");
    expect(await games()).toBe(1);
  } finally {
    fs.writeFileSync(join(b.dir, "go"), "");
  }
  await eventually(async () => (await games()) === 0 || undefined);
  expect((await get(a, "/work/status")).running).toMatchObject([long]);
});

it("sends no report once it names no leader", async () => {
  const a = await node("a", A, LEADS);
  const env = { ...CLAIMS, PATH: withGpu(), RINGRIFT_P2P_PEER_TIMEOUT: "3" };
  const dir = withSlowGames();
  const b = await node("b", B, env, a.at, dir);
  await add(a, "selfplay");
  try {
    await eventually(async () => (await get(b, "/health")).selfplay_jobs || undefined);
    a.signal("SIGKILL");
    await eventually(async () => (await get(b, "/health")).leader_id === null || undefined);
  } finally {
    fs.writeFileSync(join(dir, "go"), "");
  }
  await eventually(() => b.stdout().includes("is not reported: no leader") || undefined);
  expect(b.stdout()).not.toContain("/work/complete");
});

it("ends Python children of process 1 that look like jobs, at its start", async () => {
  const dir = checkout();
  // They end by themselves when the folder is removed.
  const wait = "import os, sys, time\nwhile os.path.exists(sys.argv[1]): time.sleep(0.2)";
  const orphan = (cwd: string, word: string) =>
    execFileSync("sh", ["-c", 'python3 -c "$@" > /dev/null 2>&1 & echo $!', "-", wait, dir, word], {
      cwd,
      encoding: "utf8",
    }).trim();
  const [job, other] = [orphan(dir, "--Training"), orphan(dir, "--serve")];
  const elsewhere = orphan("/", "--training");
  const isAdoptedByInit = /^PPid:\s+1$/m.test(fs.readFileSync(`/proc/${job}/status`, "utf8"));
  const a = await node("a", A, {}, "", dir);
  const ended = [...a.stdout().matchAll(/\[OrphanReaper\] ended process (\d+)/g)].map((m) => m[1]);
  // Below a subreaper, such as a desktop's session manager, no process is a child of process 1.
  expect(ended).toEqual(isAdoptedByInit ? [job] : []);
  expect([other, elsewhere].filter((pid) => fs.existsSync(`/proc/${pid}/cwd`))).toHaveLength(2);
});
