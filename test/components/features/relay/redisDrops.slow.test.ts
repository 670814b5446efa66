import { createHash, randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { isSoak } from "../../../e2e/soak";
import { eventually } from "../../../eventually";
import { cleanUp, link, type Link } from "../paths/forwarders";
import { isAt, type Member, PATIENT, relayed } from "./relayed";
import { stackServer } from "./stackServers";

// Redis 7.0 closes a TLS connection ("bad length") when a message arrives while a write to a slow
// client is pending. It discards the messages that were buffered for that client.

jest.setTimeout(600_000);
const NODES = ["a", "b"];
/** Rounds of parallel uploads to a stalling receiver. Redis disconnects it in some of them. */
const ROUNDS = isSoak ? 40 : 2;
const large = randomBytes(8 << 20);
const digest = (data: Buffer | string) => createHash("sha256").update(data).digest("hex");

let members: Record<string, Member>;
const member = (name: string) => members[name] as Member;
/** Each node's connection to Redis. */
const links = new Map<string, Link>();
let uploadsStarted = 0;
/** Called once, when the daemon has received a quarter of the body. */
let midUpload: (() => void) | undefined;

beforeAll(async () => {
  const server = await stackServer("redis", "r1", NODES);
  for (const name of NODES) links.set(name, await link(server.port));
  const loginOf = (node: string) => server.loginOf(node, links.get(node)?.port);
  members = await relayed({
    brokers: { r1: { kind: "redis", loginOf } },
    // A TLS handshake has to wait behind the other uploads to a receiver that stalls.
    own: { ...PATIENT, timeoutSeconds: 30 },
    handle: (request, response) => {
      if (request.url !== "/digest") return false;
      uploadsStarted += 1;
      const hash = createHash("sha256");
      let size = 0;
      request.on("data", (part: Buffer) => {
        hash.update(part);
        size += part.length;
        if (size < large.length / 4) return;
        midUpload?.();
        midUpload = undefined;
      });
      request.on("end", () => response.end(hash.digest("hex")));
      return true;
    },
  });
});
beforeEach(async () => {
  uploadsStarted = 0;
  for (const name of NODES) await isAt(member(name), "r1");
  await eventually(async () => (await member("a").ask("b")).status === 200 || undefined);
});
afterAll(cleanUp);

async function upload(body = large): Promise<string> {
  const answer = await member("a").ask("b", { path: "/digest", method: "POST", body });
  return answer.body === digest(body) ? "intact" : `${answer.status} ${answer.body}`;
}

/** Discards the data in transit, and closes the connections. */
async function drop(names: readonly string[]): Promise<void> {
  for (const name of names) await links.get(name)?.set("swallow");
  await sleep(100);
  for (const name of names) await links.get(name)?.set("open");
}

describe("an upload over a Redis relay", () => {
  it.each([
    ["the receiver", ["b"]],
    ["the sender", ["a"]],
    ["both nodes", ["a", "b"]],
  ])("arrives once and intact when Redis disconnects %s", async (_, names) => {
    midUpload = () => void drop(names);
    expect([await upload(), uploadsStarted]).toEqual(["intact", 1]);
    expect(midUpload).toBeUndefined();
  });

  it("fails with 502 when the receiver does not reconnect", async () => {
    midUpload = () => void links.get("b")?.set("refuse");
    expect(await upload()).toMatch(/^502 .*not connected to this relay/);
    await links.get("b")?.set("open");
  });

  it("arrives intact at a receiver that keeps stalling", async () => {
    const pid = member("b").forwarder.pid();
    let isOver = false;
    const stalling = (async () => {
      while (!isOver) {
        process.kill(pid, "SIGSTOP");
        await sleep(100);
        process.kill(pid, "SIGCONT");
        await sleep(20);
      }
    })();
    const results: string[] = [];
    try {
      const bodies = Array.from({ length: 24 }, () => randomBytes(1 << 20));
      for (let round = 0; round < ROUNDS; round += 1)
        results.push(...(await Promise.all(bodies.map((body) => upload(body)))));
    } finally {
      isOver = true;
      await stalling;
    }
    expect(results.filter((result) => result !== "intact")).toEqual([]);
  });
});
