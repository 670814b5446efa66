/** A drained node's forwarder keeps work away and lets everything else pass. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import type * as http from "node:http";
import * as path from "node:path";
import { nextOutput } from "../../../nextOutput";
import { itUnless, NEEDS_LOOPBACK_RANGE } from "../../../skip";
import { ask, atTheEnd, cleanUp, type Forwarder, pair, type Pair } from "./forwarders";

const it = itUnless(NEEDS_LOOPBACK_RANGE);

const COMMANDS = ["start_job", "cleanup", "canonical_selfplay"].map((type) => ({ id: type, type }));
const HEARTBEAT = JSON.stringify({ success: true, leader_id: "b", commands: COMMANDS });

function relay(request: http.IncomingMessage, response: http.ServerResponse): boolean {
  if (!request.url?.startsWith("/relay/heartbeat")) return false;
  request.resume();
  if (request.url.endsWith("?broken")) response.writeHead(500).end("not JSON");
  else if (request.url.endsWith("?chunked")) {
    response.write(HEARTBEAT.slice(0, 30));
    response.end(HEARTBEAT.slice(30));
  } else response.end(HEARTBEAT);
  return true;
}

let nodes: Pair;
const folderOf = ({ folder }: Forwarder) => path.join(folder, "drain");
const drain = (node: Forwarder) => fs.writeFileSync(`${folderOf(node)}/operator.json`, "{}");
const fromA = (method: string, route: string) =>
  ask(nodes.toB.host, nodes.toB.port, {
    method,
    path: route,
    ...(method === "POST" ? { body: "{}" } : {}),
  });
const arrived = () => nodes.daemonB.seen.splice(0).map(({ url }) => url);
const CLAIM = "/work/claim?node_id=a&capabilities=training";

beforeAll(async () => {
  nodes = await pair({ handle: relay });
});
beforeEach(() => {
  for (const node of [nodes.a, nodes.b]) {
    fs.rmSync(folderOf(node), { recursive: true, force: true });
    fs.mkdirSync(folderOf(node));
  }
  arrived();
});
afterAll(cleanUp);

describe("a drained worker", () => {
  it.each([
    ["GET", CLAIM, "no_work_available"],
    ["GET", "/work/claim_batch?node_id=a", "no_work_available"],
    ["GET", "/work/claim_evaluation", "no_work_available"],
    ["POST", "/work/peer_claim", "no_work"],
  ])("finds the queue empty at %s %s, until the drain ends", async (method, route, status) => {
    drain(nodes.a);
    const answer = await fromA(method, route);
    expect([answer.status, JSON.parse(answer.body)]).toMatchObject([200, { status, work: null }]);
    expect(arrived()).toEqual([]);
    fs.rmSync(`${folderOf(nodes.a)}/operator.json`);
    await fromA(method, route);
    expect(arrived()).toEqual([route]);
  });

  it("still sends results and heartbeats, and the claims that it relays", async () => {
    drain(nodes.a);
    const routes = ["/work/complete", "/work/fail", "/heartbeat", "/work/claim?node_id=b"];
    for (const route of routes) await fromA("POST", route);
    expect(arrived()).toEqual(routes);
  });

  it.each(["", "?chunked"])("gets no job with a relay heartbeat%s", async (query) => {
    expect((await fromA("POST", `/relay/heartbeat${query}`)).body).toBe(HEARTBEAT);
    drain(nodes.a);
    expect(JSON.parse((await fromA("POST", `/relay/heartbeat${query}`)).body)).toEqual({
      success: true,
      leader_id: "b",
      commands: [{ id: "cleanup", type: "cleanup" }],
    });
  });

  it("gets a relay's error as it is", async () => {
    drain(nodes.a);
    expect(await fromA("POST", "/relay/heartbeat?broken")).toMatchObject({
      status: 500,
      body: "not JSON",
    });
  });
});

describe("a drained node that others call", () => {
  it("refuses job starts, and its path stays up", async () => {
    drain(nodes.b);
    for (const route of ["/start_job", "/selfplay/start?x=1", "/training/nnue/start"]) {
      const { status, body } = await fromA("POST", route);
      expect([status, JSON.parse(body)]).toMatchObject([503, { error: "b is drained" }]);
    }
    expect(arrived()).toEqual([]);
    expect((await nodes.a.status()).peers["b"]?.paths).toMatchObject([{ up: true, misses: 0 }]);
    expect([await nodes.a.status(), await nodes.b.status()]).toMatchObject([
      { drained: false },
      { drained: true },
    ]);
  });

  it("still hands out work as the leader, and serves files", async () => {
    drain(nodes.b);
    const routes = [CLAIM, "/work/peer_claim", "/work/add", "/training/start", "/sync/pull"];
    for (const route of routes) await fromA("POST", route);
    expect(arrived()).toEqual(routes);
  });
});

describe("the agent's own drain", () => {
  it("ends when the agent is killed", async () => {
    const program = `import sys, time
sys.path.insert(0, sys.argv[1])
from agent.jobs import drain
drain.FOLDER = sys.argv[2]
drain.begin("rollout")
print(flush=True)
time.sleep(60)`;
    const modules = path.join(__dirname, "../../../../payload");
    const agent = spawn("python3", ["-Bc", program, modules, folderOf(nodes.a)]);
    atTheEnd(() => void agent.kill("SIGKILL"));
    await nextOutput(agent);
    await fromA("GET", CLAIM);
    expect(arrived()).toEqual([]);
    agent.kill("SIGKILL");
    await once(agent, "exit");
    await fromA("GET", CLAIM);
    expect(arrived()).toEqual([CLAIM]);
  });
});
