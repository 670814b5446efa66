/** A worker's forwarder keeps the report of a finished job until the leader has taken it. */

import * as fs from "node:fs";
import type * as http from "node:http";
import * as path from "node:path";
import { pathsFact } from "../../../../components/host/facts/network";
import { eventually } from "../../../eventually";
import { itUnless, NEEDS_LOOPBACK_RANGE } from "../../../skip";
import { ask, cleanUp, daemon, pair, type Pair } from "./forwarders";

const it = itUnless(NEEDS_LOOPBACK_RANGE);

/** As the real queue: it does not check who reports, and answers 200 for a job that it does not know. */
class Leader {
  claims = new Map<string, string>();
  completed: { work_id: string; claimed_by: string | undefined }[] = [];
  reports: unknown[] = [];
  state: "leads" | "follows" | "dies before its answer" | "hangs" = "leads";

  readonly handle = (request: http.IncomingMessage, response: http.ServerResponse): boolean => {
    const answer = (body: unknown, status = 200) =>
      void response.writeHead(status).end(JSON.stringify(body));
    const running = [...this.claims].map(([work_id, claimed_by]) => ({ work_id, claimed_by }));
    if (request.url === "/work/status") answer({ running, is_leader: this.state !== "follows" });
    else if (request.url?.startsWith("/work/history")) answer({ history: this.completed });
    else if (request.url !== "/work/complete") answer({ error: "busy" }, 503);
    else if (this.state === "follows") answer({ error: "not_leader" }, 403);
    else if (this.state !== "hangs")
      request.on("data", (data: Buffer) => {
        const body = JSON.parse(data.toString()) as { work_id: string };
        this.reports.push(body);
        const claimed_by = this.claims.get(body.work_id);
        if (this.claims.delete(body.work_id))
          this.completed.push({ work_id: body.work_id, claimed_by });
        if (this.state === "leads") answer({ status: claimed_by ? "completed" : "failed" });
        else request.socket.destroy();
      });
    return true;
  };
}

const MODEL = "models/candidate_hex8_2p.pth";
const bodyOf = (id: string, result: object = { model_path: MODEL }) => ({
  work_id: id,
  result: { node_id: "a", ...result },
});

let nodes: Pair;
let leader: Leader;
const post = (route: string, body: unknown, headers = {}) =>
  ask(nodes.toB.host, nodes.toB.port, {
    method: "POST",
    path: route,
    headers,
    body: JSON.stringify(body),
  });
const report = (id: string, result?: object) => post("/work/complete", bodyOf(id, result));
const folder = () => path.join(nodes.a.folder, "state", "results");
const files = () =>
  (fs.existsSync(folder()) ? fs.readdirSync(folder()) : []).filter((name) =>
    name.endsWith(".json"),
  );
const kept = async () =>
  pathsFact.shape.results
    .unwrap()
    .parse(((await nodes.a.status()) as { results?: unknown }).results);
const until = (isTrue: () => Promise<boolean | undefined> | boolean) =>
  eventually(async () => (await isTrue()) || undefined);
const settled = () => until(async () => (await kept()).waiting === 0);
const leaderIs = (node: string, term: number) => ({ leader: { node, term } });

beforeAll(async () => {
  nodes = await pair({
    handle: (...both) => leader.handle(...both),
    optionsA: { head: leaderIs("b", 1) },
  });
});
beforeEach(async () => {
  leader = new Leader();
  leader.claims.set("job", "a");
  // A write of the test before may still be under way.
  await until(async () => {
    fs.rmSync(folder(), { recursive: true, force: true, maxRetries: 3 });
    return (await kept()).newest.length === 0;
  });
});
afterAll(cleanUp);

it("passes on the leader's answer, and keeps nothing that it has taken", async () => {
  const { status, body } = await report("job");
  expect([status, JSON.parse(body)]).toEqual([200, { status: "completed" }]);
  expect([leader.reports, files()]).toEqual([[bodyOf("job")], []]);
});

it("delivers once after a restart of the leader's daemon, and of its own", async () => {
  await nodes.daemonB.close();
  const { status, body } = await post("/work/complete", bodyOf("job"), { Authorization: "Own t" });
  expect([status, JSON.parse(body)]).toMatchObject([202, { status: "kept" }]);
  expect(await kept()).toMatchObject({ waiting: 1, newest: [{ model: MODEL, refused: false }] });
  expect(files().map((name) => fs.statSync(path.join(folder(), name)).mode & 0o777)).toEqual([
    0o600,
  ]);
  await nodes.a.kill("SIGKILL");
  await nodes.a.start();
  const { seen } = await daemon((...both) => leader.handle(...both), nodes.daemonB.port);
  await until(() => files().length === 0);
  expect(leader.reports).toEqual([bodyOf("job")]);
  expect(seen.at(-1)).toMatchObject({ from: nodes.fromA, headers: { authorization: "Own t" } });
});

it("loses nothing when it is killed while the leader has not answered", async () => {
  leader.state = "hangs";
  const lost = report("job").catch(() => "no answer");
  await until(() => files().length > 0);
  expect(await kept()).toEqual({ waiting: 0, refused: 0, newest: [] });
  await nodes.a.kill("SIGKILL");
  expect(await lost).toBe("no answer");
  leader.state = "leads";
  await nodes.a.start();
  await settled();
  expect(leader.reports).toEqual([bodyOf("job")]);
});

it("does not repeat a report whose answer was lost", async () => {
  leader.state = "dies before its answer";
  expect((await report("job")).status).toBe(202);
  await until(() => files().length === 0);
  expect(leader.reports).toEqual([bodyOf("job")]);
});

it.each([
  ["another node", "c", "c has the job now"],
  ["nobody", undefined, "the queue of b no longer has this node's claim"],
])("names the model, and sends nothing, once %s has the claim", async (_, holder, reason) => {
  leader.state = "follows";
  await report("job");
  await report("games", {});
  await until(async () => (await kept()).newest[0]?.reason.includes("does not lead yet"));
  if (holder) leader.claims.set("job", holder);
  else leader.claims.clear();
  leader.state = "leads";
  await settled();
  expect(leader.reports).toEqual([]);
  expect(await kept()).toMatchObject({
    refused: 1,
    newest: [{ workId: "job", model: MODEL, refused: true, reason }],
  });
  const metrics = await ask("127.0.0.1", nodes.a.admin, { path: "/.p2p/metrics" });
  expect(metrics.body).toContain('\np2p_results_kept{state="refused"} 1\n');
});

it("names a model that the leader has answered with `failed`, until a newer one is taken", async () => {
  expect(JSON.parse((await report("unknown")).body)).toEqual({ status: "failed" });
  await settled();
  expect([leader.reports.length, (await kept()).refused]).toEqual([1, 1]);
  await report("job");
  expect(await kept()).toEqual({ waiting: 0, refused: 0, newest: [] });
});

it("keeps no other request, and no report of another node", async () => {
  leader.state = "follows";
  expect((await post("/work/fail", { work_id: "job" })).status).toBe(503);
  expect((await report("job", { node_id: "c" })).status).toBe(403);
  expect((await post("/work/complete", ["no report"])).status).toBe(403);
  expect(files()).toEqual([]);
});

it.each(["autonomous-1f2e3d4c", "direct-a-1800000000"])(
  "does not keep a worker's own job %s",
  async (id) => {
    leader.state = "follows";
    expect((await report(id, {})).status).toBe(403);
    expect(files()).toEqual([]);
  },
);

it("starts beside files that it cannot read", async () => {
  fs.mkdirSync(folder());
  for (const [name, text] of Object.entries({ a: "", b: "[1]", c: '{"work_id": 1}' }))
    fs.writeFileSync(path.join(folder(), `${name}.json`), text);
  await nodes.a.kill("SIGKILL");
  await nodes.a.start();
  expect((await report("job")).status).toBe(200);
});

it("delivers to the node that leads now", async () => {
  leader.state = "follows";
  await report("job");
  const next = new Leader();
  next.claims.set("job", "a");
  await nodes.daemonA.close();
  await daemon(next.handle, nodes.daemonA.port);
  nodes.a.configure({}, { nodes: nodes.nodes, ...leaderIs("a", 2) });
  await settled();
  expect([leader.reports, next.reports]).toEqual([[], [bodyOf("job")]]);
});
