/** Forwarders count their daemon's claims and heartbeats, and its own answers. */

import * as fs from "node:fs";
import { itUnless, NEEDS_LOOPBACK_RANGE } from "../../../skip";
import { ask, cleanUp, type Forwarder, pair, type Pair } from "./forwarders";

const it = itUnless(NEEDS_LOOPBACK_RANGE);

let nodes: Pair;
let answer: readonly [status: number, word: string, more?: object] | "none";
const CLAIM = "/work/claim?node_id=a";

async function send(path: string, given: typeof answer = [200, "no_work_available"]) {
  answer = given;
  const method = path.startsWith("/work") ? "GET" : "POST";
  return ask(nodes.toB.host, nodes.toB.port, { method, path });
}
const expectOf = async (node: Forwarder, activity: object) =>
  expect(await node.status()).toMatchObject({ activity });

beforeEach(async () => {
  nodes = await pair({
    handle: (request, response) => {
      if (request.url === "/health") return false;
      if (answer === "none") request.socket.destroy();
      else response.writeHead(answer[0]).end(JSON.stringify({ status: answer[1], ...answer[2] }));
      return true;
    },
  });
});
afterEach(cleanUp);

it("counts only the daemon's own claims, and knows whether the last one got a job", async () => {
  await send("/work/claim_evaluation?node_id=a");
  await send("/work/claim?node_id=b");
  await send("/relay/heartbeat");
  await expectOf(nodes.a, { claimsSent: [], heartbeatsSent: [expect.any(Number)] });
  await send(CLAIM);
  await expectOf(nodes.a, { claimsSent: [expect.any(Number)], lastClaim: "no-job" });
  expect((await send(CLAIM, [200, "claimed"])).body).toBe('{"status":"claimed"}');
  await expectOf(nodes.a, { lastClaim: "job" });
  await send(CLAIM, [403, "rejected"]);
  await expectOf(nodes.a, { lastClaim: "refused" });
});

it("tells served claims from refused and unanswered ones", async () => {
  await send(CLAIM);
  await send(CLAIM, [403, "rejected"]);
  await send(CLAIM, "none");
  await expectOf(nodes.b, { claims: { served: 1, failedInARow: 2, lastStatus: null } });
  await send(CLAIM, [429, "insufficient_capacity"]);
  await send("/start_job", [400, "error"]);
  await expectOf(nodes.b, {
    claims: { served: 1, failedInARow: 0 },
    jobStarts: { failedInARow: 1, lastStatus: 400 },
  });
});

it("takes a job from a follower's fallback queue for a refusal", async () => {
  await send(CLAIM, [200, "claimed", { work: { source: "autonomous_queue" } }]);
  await send(CLAIM, [200, "claimed", { source: "autonomous_queue", work: {} }]);
  await expectOf(nodes.b, { claims: { served: 1, failedInARow: 1 } });
});

it("takes no answer of a forwarder for the daemon's", async () => {
  for (const { folder } of [nodes.a, nodes.b]) {
    fs.mkdirSync(`${folder}/drain`, { recursive: true });
    fs.writeFileSync(`${folder}/drain/operator.json`, "{}");
  }
  expect([(await send(CLAIM)).status, (await send("/start_job")).status]).toEqual([200, 503]);
  await expectOf(nodes.a, { lastClaim: "unanswered" });
  await expectOf(nodes.b, { claims: { served: 0 }, jobStarts: { failedInARow: 0 } });
});
