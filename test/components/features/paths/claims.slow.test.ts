/** A worker's forwarder records its daemon's claims, and returns the jobs that the agent has ended. */

import * as fs from "node:fs";
import type * as http from "node:http";
import { eventually } from "../../../eventually";
import { itUnless, NEEDS_LOOPBACK_RANGE } from "../../../skip";
import { ask, cleanUp, pair, type Pair } from "./forwarders";

const it = itUnless(NEEDS_LOOPBACK_RANGE);

const job = (work_id: string, more: object = {}) => ({
  config: { padding: "x".repeat(2000) },
  work_id,
  work_type: "gauntlet",
  claimed_by: "a",
  attempts: 1,
  max_attempts: 3,
  timeout_seconds: 3600,
  ...more,
});

let nodes: Pair;
let leader: { answer: unknown; running: ReturnType<typeof job>[]; failed: string[]; drops: number };

/** Like the real queue, this one fails any job for anybody. */
function handle(request: http.IncomingMessage, response: http.ServerResponse): boolean {
  const answer = (body: unknown) => void response.writeHead(200).end(JSON.stringify(body));
  if (request.url?.startsWith("/work/claim")) answer(leader.answer);
  else if (request.url === "/work/status") answer({ running: leader.running, is_leader: true });
  else if (request.url !== "/work/fail") answer({ error: "busy", status: "failed" });
  else
    request.on("data", (data: Buffer) => {
      const { work_id } = JSON.parse(data.toString()) as { work_id: string };
      leader.failed.push(work_id);
      leader.running = leader.running.filter((one) => one.work_id !== work_id);
      if (leader.drops-- > 0) request.socket.destroy();
      else answer({ status: "failed" });
    });
  return true;
}

function claim(answer: unknown, node = "a") {
  leader.answer = answer;
  return ask(nodes.toB.host, nodes.toB.port, { path: `/work/claim_batch?node_id=${node}` });
}
const report = (path: string, work_id: string) =>
  ask(nodes.toB.host, nodes.toB.port, { method: "POST", path, body: JSON.stringify({ work_id }) });
const claims = async () =>
  ((await nodes.a.status()) as unknown as { claims: { key: string; workId: string }[] }).claims;
const untilOpen = (...ids: string[]) =>
  eventually(
    async () => (await claims()).map((one) => one.workId).join() === ids.join() || undefined,
  );
const end = (ended: { key: string }[]) =>
  fs.writeFileSync(
    `${nodes.a.folder}/ended-jobs.json`,
    JSON.stringify(ended.map(({ key }) => key)),
  );

function lease(seconds: number): void {
  const [file, until] = [`${nodes.a.folder}/drain/lease`, Date.now() / 1000 + seconds];
  fs.mkdirSync(`${nodes.a.folder}/drain`, { recursive: true });
  fs.writeFileSync(file, "");
  fs.utimesSync(file, until, until);
}

beforeEach(async () => {
  leader = { answer: {}, running: [], failed: [], drops: 0 };
  const head = { leader: { node: "b", term: 1 } };
  nodes = await pair({ handle, optionsA: { head, own: { tracksJobs: true } } });
});
afterEach(cleanUp);

it("keeps a claim over its own restart, until the report or the job's limit", async () => {
  const others = [job("play", { work_type: "selfplay" }), job("old", { timeout_seconds: 1e-6 })];
  await claim({ items: [job("one"), job("two", { work_type: "training" }), ...others] });
  await claim({ work: job("of a peer") }, "b");
  await eventually(() => fs.existsSync(`${nodes.a.folder}/state/claims.json`) || undefined);
  await nodes.a.kill("SIGKILL");
  await nodes.a.start();
  expect(await claims()).toMatchObject([
    { workId: "one", kind: "evaluation", isAwaited: true },
    { workId: "two", kind: "training", isAwaited: true },
  ]);
  await report("/work/complete", "one");
  await report("/work/fail", "two");
  expect(await claims()).toEqual([]);
});

it("passes on answers that it cannot read", async () => {
  for (const answer of [null, [], { work: 1 }, { items: [job("x", { attempts: "many" })] }])
    expect((await claim(answer)).body).toBe(JSON.stringify(answer));
  expect(await claims()).toEqual([]);
});

it("sees the next claim during a drain, which ends with its lease", async () => {
  leader.running = [job("one")];
  await claim({ work: job("one") });
  lease(600);
  expect((await claim({ work: job("two") })).body).toContain("no_work_available");
  expect(await claims()).toMatchObject([{ workId: "one", isAwaited: false }]);
  // The second lease is what a clock leaves that was set back by a day.
  for (const seconds of [-1, 86_400]) {
    lease(seconds);
    expect((await claim({})).body).toBe("{}");
  }
});

it("returns only an ended job without a result, which is still ours and has an attempt left", async () => {
  const [last, runs, done, ended] = [
    job("last", { attempts: 3 }),
    job("runs"),
    job("done"),
    job("ended"),
  ];
  await claim({ items: [last, runs, done, job("taken"), job("again"), job("gone"), ended] });
  const moved = [job("taken", { claimed_by: "c" }), job("again", { attempts: 2 })];
  leader.running = [last, runs, done, ...moved, ended];
  const atStop = (await claims()).filter(({ workId }) => workId !== "runs");
  await report("/work/complete", "done");
  end(atStop);
  await untilOpen("last", "runs");
  expect(leader.failed).toEqual(["ended"]);
});

it("does not return a job twice if the leader's answer is lost", async () => {
  Object.assign(leader, { running: [job("one")], drops: 1 });
  await claim({ work: job("one") });
  end(await claims());
  await untilOpen();
  expect(leader.failed).toEqual(["one"]);
});
