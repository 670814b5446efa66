import { createHash, randomBytes } from "node:crypto";
import { eventually } from "../../../eventually";
import { cleanUp, raw } from "../paths/forwarders";
import { isAt, type Member, PATIENT, relayed } from "./relayed";

jest.setTimeout(180_000);
let members: Record<string, Member>;
const member = (name: string) => members[name] as Member;

beforeAll(async () => {
  members = await relayed({
    own: PATIENT,
    handle: (request, response) => {
      if (request.url !== "/digest") return false;
      const hash = createHash("sha256");
      request.on("data", (part: Buffer) => hash.update(part));
      request.on("end", () => response.end(hash.digest("hex")));
      return true;
    },
  });
  for (const name of ["a", "b"]) await isAt(member(name), "r1");
});
afterAll(cleanUp);

describe("two nodes that can only connect outwards", () => {
  it("reach each other over a relay, in their own names", async () => {
    const answer = await member("a").ask("b", { path: "/hello", method: "POST", body: "x" });
    expect(JSON.parse(answer.body)).toEqual({
      method: "POST",
      url: "/hello",
      from: member("a").at("a").host,
      length: 1,
    });
    const { peers } = await member("a").forwarder.status();
    expect(peers["b"]?.paths).toMatchObject([{ path: "relay:r1", address: "over r1", up: true }]);
  });

  it("carry a large body intact", async () => {
    const body = randomBytes(20 << 20);
    const answer = await member("a").ask("b", { path: "/digest", method: "POST", body });
    expect(answer.body).toBe(createHash("sha256").update(body).digest("hex"));
  });

  it("reach the relay itself, and are reached from it", async () => {
    const answers = [await member("r1").ask("a"), await member("a").ask("r1")];
    expect(answers.map(({ status }) => status)).toEqual([200, 200]);
  });
});

describe("a relay's HTTP API", () => {
  const page = async (path: string, request: Parameters<Member["ask"]>[1] = {}) => {
    const answer = await member("a").ask("r1", { path: `/.p2p/${path}`, ...request });
    return [answer.status, JSON.parse(answer.body)] as const;
  };
  const register = (entry: unknown) =>
    page("register", { method: "POST", body: JSON.stringify(entry) });

  it("lists registered nodes, and registers a node only in its own name", async () => {
    expect(await page("register")).toEqual([200, { peers: { b: "mailbox", r1: "mailbox" } }]);
    const endpoint = "http://192.0.2.1:8770";
    expect((await register({ node_id: "a", endpoint }))[0]).toBe(200);
    const seen = await member("b").ask("r1", { path: "/.p2p/register" });
    expect(JSON.parse(seen.body)).toEqual({ peers: { a: endpoint, r1: "mailbox" } });
    expect((await register({ node_id: "b", endpoint }))[0]).toBe(403);
    for (const wrong of [
      [],
      {},
      { node_id: "a" },
      { node_id: "a", endpoint: "file:///etc/passwd" },
    ])
      expect((await register(wrong))[0]).toBe(400);
  });

  it("forwards a request to a registered node, and rejects unknown ones", async () => {
    const [status, body] = await page("forward/b/heartbeat?x=1", { method: "POST", body: "{}" });
    expect([status, body]).toEqual([
      200,
      { method: "POST", url: "/heartbeat?x=1", from: member("a").at("r1").host, length: 2 },
    ]);
    for (const name of ["nobody", "", "%2e%2e"])
      expect(await page(`forward/${name}/health`)).toEqual([
        404,
        { error: "unknown peer", by: "forwarder" },
      ]);
  });

  it("limits the requests of one node", async () => {
    const body = Buffer.alloc((1 << 20) + 1);
    expect((await page("forward/b/", { method: "POST", body }))[0]).toBe(413);
    const seen = new Set<number>();
    // Repeated until the limit is reached: on a busy machine, a batch may be slow enough to stay below it.
    while (!seen.has(429))
      for (const [status] of await Promise.all([...Array(60)].map(() => page("register"))))
        seen.add(status);
    expect(seen).toEqual(new Set([200, 429]));
    // Other nodes are not limited.
    expect((await member("b").ask("r1", { path: "/.p2p/register" })).status).toBe(200);
  });

  it.each(["mailbox", "register", "forward/b/"])(
    "rejects requests without an identity: %s",
    (path) =>
      expect(
        raw("127.0.0.1", member("r1").forwarder.inbound, `GET /.p2p/${path} HTTP/1.1\r\n\r\n`),
      ).resolves.toMatch(/^HTTP\/1\.1 401 /),
  );

  it("exists on relays only", async () => {
    const answer = await eventually(() => member("r1").ask("a", { path: "/.p2p/register" }));
    // To the daemon, this is an ordinary path.
    expect(JSON.parse(answer.body)).toMatchObject({ url: "/.p2p/register" });
  });
});
