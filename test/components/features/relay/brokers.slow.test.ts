import { eventually } from "../../../eventually";
import { answers as reaches, certified } from "../paths/certified";
import { cleanUp, link } from "../paths/forwarders";
import { CUT_SETTINGS, Halves } from "../paths/halves";
import { releasedForwarder, withHistory } from "../paths/released";
import { type Broker, type Kind, ownServer } from "./brokerServers";
import { isAt, type Member, relayed } from "./relayed";

// Two nodes whose only relay is the user's own broker, with one login for all nodes. servers.slow.test.ts covers failing
// servers, for which there is no difference to the stack's own.

jest.setTimeout(240_000);

describe.each<Kind>(["nats", "redis", "rabbitmq"])("%s as the relay", (kind) => {
  const relay = `broker:${kind}`;
  let server: Broker & { readonly url: string };
  let members: Record<string, Member>;
  const member = (name: string) => members[name] as Member;
  const ask = (path: string) => member("a").ask("b", { path, method: "POST", body: "x" });
  const answers = () =>
    eventually(async () => ((await ask("/heartbeat")).status === 200 ? true : undefined));

  beforeAll(async () => {
    const own = await ownServer(kind);
    server = own;
    members = await relayed({
      brokers: { [relay]: { kind, loginOf: () => ({ url: own.url }) } },
      own: { silenceSeconds: 6 },
    });
    for (const name of ["a", "b"]) await isAt(member(name), relay);
  });
  afterAll(cleanUp);

  it("forwards requests in the sender's name", async () => {
    await answers();
    expect(JSON.parse((await ask("/hello")).body)).toEqual({
      method: "POST",
      url: "/hello",
      from: member("a").at("a").host,
      length: 1,
    });
  });

  it("carries mutual TLS", async () => {
    const node = {
      paths: () => ({ relay: [relay] }),
      options: { brokers: { [relay]: { kind, login: { url: server.url } } } },
    };
    const { nodes } = await certified({ voter: { ...node, role: "voter" }, worker: node });
    await reaches(nodes.voter, "worker");
    const post = (path: string, body: Buffer) =>
      nodes.worker.ask("voter", { method: "POST", path, body });
    expect(JSON.parse((await post("/gossip", Buffer.alloc(5 << 20))).body)).toMatchObject({
      from: nodes.worker.address,
      length: 5 << 20,
    });
    expect((await post("/start_job", Buffer.from("{}"))).status).toBe(403);
  });

  it("never lets a body that was cut look whole", async () => {
    const wire = await link(server.port);
    const url = server.url.replace(/\d+$/, String(wire.port));
    const halves = new Halves();
    const { near, far } = (await relayed({
      nodes: ["near", "far"],
      brokers: { [relay]: { kind, loginOf: () => ({ url }) } },
      own: CUT_SETTINGS,
      handle: halves.handle,
    })) as { near: Member; far: Member };
    await halves.expectEveryCutNoticed({
      near: near.forwarder,
      far: far.forwarder,
      to: near.at("far"),
      wire,
    });
  });

  withHistory("connects to a forwarder of the last release", async () => {
    const nodes = (await relayed({
      nodes: ["older", "newer"],
      brokers: { [relay]: { kind, loginOf: () => ({ url: server.url }) } },
      forwarders: { older: { program: releasedForwarder() } },
    })) as Record<"older" | "newer", Member>;
    const request = { method: "POST", body: "x".repeat(300_000) };
    for (const [from, to] of [
      ["older", "newer"],
      ["newer", "older"],
    ] as const)
      await eventually(async () => {
        const { body } = await nodes[from].ask(to, request);
        expect(JSON.parse(body)).toMatchObject({ length: 300_000 });
        return true;
      });
  });

  it("reports a missing node, even if the broker notices late, and reaches it when it is back", async () => {
    await answers();
    // The request may arrive while the broker still has the node's mailbox, and be lost with it.
    server.signal("SIGSTOP");
    await member("b").forwarder.kill("SIGKILL");
    const asked = ask("/anything");
    await new Promise((resolve) => setTimeout(resolve, 300));
    server.signal("SIGCONT");
    const answer = await asked;
    expect([answer.status, answer.body]).toEqual([
      502,
      expect.stringMatching(/the node is not connected to this relay|no connection within/),
    ]);
    await member("b").forwarder.start();
    await isAt(member("b"), relay);
    await answers();
  });
});
