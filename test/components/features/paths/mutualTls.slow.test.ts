import { createHash, randomBytes } from "node:crypto";
import * as fs from "node:fs";
import * as http from "node:http";
import { authorityOf } from "../../../../components/features/identity/certificates";
import { loopbackAddress } from "../../../../hosts/plan/number";
import { eventually } from "../../../eventually";
import { recordSocks } from "../../../lab/daemon/fakeServers";
import {
  answers,
  certificateOf,
  certified,
  type CertifiedNode,
  changed,
  type NodeOptions,
  writeSecretFile,
} from "./certified";
import { ask, atTheEnd, cleanUp, edge, type Edge, link, type Link, raw } from "./forwarders";

// Mutual TLS on every path. ../relay/brokers.test.ts has the brokers.

jest.setTimeout(240_000);
afterEach(cleanUp);

const MARK = "words-that-only-the-two-nodes-may-read";
const LARGE = randomBytes(3 << 20);
const sha256 = (data: Buffer) => createHash("sha256").update(data).digest("hex");

function handle(request: http.IncomingMessage, response: http.ServerResponse): boolean {
  if (request.url === "/echo") request.pipe(response);
  else if (request.url === "/until-end") request.socket.end(`HTTP/1.1 200 OK\r\n\r\n${MARK}`);
  else return false;
  return true;
}

/** Small and large bodies arrive in the sender's name, and the observer saw none of them. */
async function expectCarried(a: CertifiedNode, b: CertifiedNode, observed: () => Buffer[]) {
  await answers(a, "b");
  const small = await a.ask("b", { method: "POST", path: `/${MARK}`, body: MARK });
  expect(JSON.parse(small.body)).toMatchObject({ from: a.address, length: MARK.length });
  expect((await a.ask("b", { path: "/until-end" })).body).toBe(MARK);
  const large = await a.ask("b", { method: "POST", path: "/echo", body: LARGE });
  expect(sha256(Buffer.from(large.body, "latin1"))).toBe(sha256(LARGE));
  expect(b.daemon.seen.flatMap(({ headers }) => Object.keys(headers)).join()).not.toMatch(/p2p/);
  const seen = Buffer.concat(observed());
  expect(seen.length).toBeGreaterThan(10_000);
  expect([MARK, "/health", "/.p2p/ping"].filter((text) => seen.includes(text))).toEqual([]);
}

describe("mutual TLS", () => {
  it.each(["direct", "tailscale"])("protects the path %s", async (kind) => {
    let wire!: Link;
    const paths = async (inbound: number) => {
      wire = await link(inbound);
      return { [kind]: `127.0.0.1:${wire.port}` };
    };
    const socks = await recordSocks("127.0.0.1");
    atTheEnd(() => socks.close());
    const own = () => ({ tailnet: "userspace", socks: `127.0.0.1:${socks.port}` });
    const { nodes } = await certified({ a: { role: "voter" }, b: { paths } }, { own, handle });
    await expectCarried(nodes.a, nodes.b, () => wire.passed);
    expect(socks.requests.length > 0).toBe(kind === "tailscale");
  });

  it("protects a tunnel, and uses one WebSocket for many requests", async () => {
    let front!: Edge;
    const paths = async (inbound: number) => {
      front = await edge(inbound);
      return { cloudflare: `https://localhost:${front.port}` };
    };
    const own = () => ({ caFile: front.certificate });
    const { nodes } = await certified({ a: { role: "voter" }, b: { paths } }, { own, handle });
    await expectCarried(nodes.a, nodes.b, () => front.upgraded);
    const before = front.requests.length;
    for (let count = 0; count < 20; count++) await answers(nodes.a, "b");
    expect(front.requests.length - before).toBeLessThan(4);
    expect(new Set(front.requests.map(({ url }) => url))).toEqual(new Set(["/.p2p/mtls"]));
  });

  it("finds the wanted voter at the entry, and accepts no worker there", async () => {
    const inbound: number[] = [];
    let [turn, serving] = [0, [0, 1]];
    const front = await edge(() => inbound[serving[turn++ % serving.length] ?? 0] ?? 0);
    const entry = `https://localhost:${front.port}`;
    const behind = (role: "voter" | "worker"): NodeOptions => ({
      role,
      own: { servesEntry: true },
      paths: (port) => (inbound.push(port), { cloudflare: entry, watch: false }),
    });
    const { nodes } = await certified(
      { b: behind("voter"), c: behind("voter"), w: behind("worker"), a: { role: "voter" } },
      { own: () => ({ caFile: front.certificate }), head: () => ({ entry }), handle },
    );
    await expectCarried(nodes.a, nodes.b, () => front.upgraded);
    expect(nodes.c.daemon.seen).toEqual([]);
    const askEntry = () => ask(loopbackAddress(0), nodes.a.port, { path: "/relay/peers" });
    expect((await askEntry()).status).toBe(200);

    serving = [2];
    await nodes.a.forwarder.kill("SIGTERM");
    await nodes.a.forwarder.start();
    expect((await askEntry()).body).toContain("only others answer at the entry");
    expect(nodes.w.daemon.seen).toEqual([]);
  });

  it("protects the mailbox at a relay, and the streams through it", async () => {
    let wire!: Link;
    const direct = async (inbound: number) => {
      wire = await link(inbound);
      return { direct: `127.0.0.1:${wire.port}` };
    };
    const paths = () => ({ relay: ["r"] });
    const { nodes } = await certified(
      { r: { paths: direct }, a: { role: "voter", paths }, b: { paths } },
      { handle },
    );
    await expectCarried(nodes.a, nodes.b, () => wire.passed);
    await answers(nodes.r, "b");
    expect(Buffer.concat(wire.passed).includes("/.p2p/mailbox")).toBe(false);
    expect((await nodes.r.forwarder.status()).relayed).toEqual(["a", "b"]);
  });

  it("works between forwarders that start on a full disk", async () => {
    const options = { fullDisk: true };
    const { nodes } = await certified({ a: { role: "voter", options }, b: { options } });
    expect((await answers(nodes.a, "b")).status).toBe(200);
  });

  it("delivers the refusal of a large body that is still being sent", async () => {
    const refuse = (_: http.IncomingMessage, response: http.ServerResponse) =>
      Boolean(response.writeHead(413, { Connection: "close" }).end("too large"));
    const { nodes } = await certified({ a: { role: "voter" }, b: {} }, { handle: refuse });
    const answer = await nodes.a.ask("b", { method: "POST", body: "x".repeat(600_000) });
    expect(answer).toMatchObject({ status: 413, body: "too large" });
  });

  it("holds a fast sender back instead of buffering its data", async () => {
    let sent = 0;
    const piece = Buffer.alloc(1 << 20);
    const flood = (_: http.IncomingMessage, response: http.ServerResponse) => {
      const more = () => {
        while (sent < 400 && (sent++, response.write(piece)));
      };
      response.on("drain", more);
      more();
      return true;
    };
    const { nodes } = await certified({ a: { role: "voter" }, b: {} }, { handle: flood });
    const response = await new Promise<http.IncomingMessage>((resolve) =>
      http.get({ host: nodes.b.address, port: nodes.a.port, agent: false }, resolve),
    );
    response.on("error", () => undefined);
    let before = -1;
    await eventually(() => (sent === before ? true : void (before = sent)), 500);
    expect(sent).toBeLessThan(60);
    let received = 0;
    response.on("data", (data: Buffer) => (received += data.length));
    await eventually(() => (received > 80 << 20 ? true : undefined));
    response.destroy();
    for (const node of [nodes.a, nodes.b]) expect(node.forwarder.memory("VmHWM")).toBeLessThan(60);
  });
});

describe("a certificate", () => {
  it("decides who the sender is, whatever its settings say", async () => {
    const { nodes, entries } = await certified({
      leader: { role: "voter" },
      voter: { role: "voter" },
      worker: {},
    });
    nodes.worker.forwarder.configure({ node: "voter" });
    await eventually(
      async () => (await nodes.worker.forwarder.status()).identity?.problem ?? undefined,
    );
    expect((await nodes.worker.forwarder.status()).identity).toMatchObject({
      ready: false,
      problem: "this node's certificate is listed for worker, not for voter",
      fingerprint: entries["worker"]?.fingerprint,
    });
    expect(JSON.parse((await answers(nodes.worker, "leader")).body)).toMatchObject({
      from: nodes.worker.address,
    });
    const start = await nodes.worker.ask("leader", { method: "POST", path: "/start_job" });
    expect(start.status).toBe(403);
  });

  it("of another node is not accepted at a node's address", async () => {
    const { nodes, entries } = await certified({ a: { role: "voter" }, b: {}, c: {} });
    const direct = `127.0.0.1:${nodes.c.forwarder.inbound}`;
    await nodes.a.install({ entries: changed(entries, "b", { direct }) });
    expect((await answers(nodes.a, "b", 502)).body).toContain("c answered, not b");
    expect(nodes.c.daemon.seen).toEqual([]);
  });

  it("is the only way in", async () => {
    const { nodes } = await certified({ b: { role: "voter" } });
    const send = (text: string) => raw("127.0.0.1", nodes.b.forwarder.inbound, text);
    expect(await send("GET /health HTTP/1.1\r\n\r\n")).toMatch(/^HTTP\/1.1 401/);
    expect(await send("GET /.p2p/ping HTTP/1.1\r\n\r\n")).toMatch(/^HTTP\/1.1 401/);
    expect(await send("GET /.p2p/mtls HTTP/1.1\r\n\r\n")).toMatch(/^HTTP\/1.1 426/);
    const upgrade = "GET /.p2p/mtls HTTP/1.1\r\nUpgrade: p2p-tls\r\n\r\n";
    expect(await send(`${upgrade}GET /health HTTP/1.1\r\n\r\n`)).not.toMatch(/200 OK/);
    expect(nodes.b.daemon.seen).toEqual([]);
    expect((await nodes.b.forwarder.status()).refused).toMatchObject({ handshake: 1, identity: 2 });
    const events = await nodes.b.forwarder.events();
    expect(events.map(({ reason }) => reason)).toContain(
      "identity: mutual TLS is required (1 so far)",
    );
  });

  it("does not cover a second request that is smuggled behind an allowed one", async () => {
    const { nodes } = await certified({ worker: {}, b: { role: "voter" } });
    await answers(nodes.worker, "b");
    nodes.b.daemon.seen.splice(0);
    const requests = ["/status", "/admin"].map((url) => `GET ${url} HTTP/1.1\r\nHost: x\r\n\r\n`);
    const text = await raw(nodes.b.address, nodes.worker.port, requests.join(""), /HTTP\/1.1 403/);
    expect(text.match(/HTTP\/1\.1 \d+/g)).toEqual(["HTTP/1.1 200", "HTTP/1.1 403"]);
    expect(nodes.b.daemon.seen.map(({ url }) => url)).toEqual(["/status"]);
  });

  it("from another root is refused, even with a listed fingerprint", async () => {
    const { nodes, entries, authority } = await certified({ a: {}, b: { role: "voter" } });
    const other = await authorityOf("the secret of another fleet altogether");
    const { keyPem, certificate, fingerprint } = await certificateOf(other, "a", 1);
    writeSecretFile(nodes.a.files.roots, authority.root.certificate + other.root.certificate);
    writeSecretFile(nodes.a.files.file, keyPem + certificate);
    for (const node of [nodes.a, nodes.b])
      await node.install({ entries: changed(entries, "a", { fingerprint }) });
    expect((await answers(nodes.a, "b", 502)).body).toMatch(/unknown ca|reset/i);
    // Two roots are trusted while one is replaced.
    fs.copyFileSync(nodes.a.files.roots, nodes.b.files.roots);
    await answers(nodes.a, "b");
  });
});

describe("a forwarder that cannot encrypt", () => {
  it("does not talk, says why, and recovers without a restart", async () => {
    const { nodes } = await certified({ a: { role: "voter" }, b: { role: "voter" } });
    const { file, roots } = nodes.a.files;
    const [identity = "", root = ""] = [file, roots].map((one) => fs.readFileSync(one, "utf8"));
    const foreign = await authorityOf("the secret of another fleet altogether");
    const certificate = identity.slice(identity.indexOf("-----BEGIN CERTIFICATE"));
    const faults: [() => void, RegExp][] = [
      [() => fs.rmSync(file), /No such file.*identity\.pem/],
      [() => writeSecretFile(file, foreign.root.keyPem + certificate), /key values mismatch/],
      [() => (writeSecretFile(file, identity), fs.chmodSync(file, 0o644)), /mode 0644/],
      [() => (fs.chmodSync(file, 0o600), writeSecretFile(roots, "")), /holds no root certificate/],
      [() => writeSecretFile(roots, foreign.root.certificate), /does not work with the roots/],
    ];
    await answers(nodes.b, "a");
    for (const [breakIt, reason] of faults) {
      breakIt();
      await eventually(async () => {
        const { identity: state, waiting } = await nodes.a.forwarder.status();
        expect(state).toMatchObject({
          ready: false,
          problem: expect.stringMatching(reason) as string,
        });
        expect(waiting).toEqual([state?.problem]);
        return true;
      });
      expect((await nodes.a.ask("b")).body).toMatch(reason);
    }
    await answers(nodes.b, "a", 502);
    await nodes.a.forwarder.kill("SIGTERM");
    nodes.a.forwarder.launch();
    expect((await answers(nodes.a, "b", 503)).body).toContain("cannot encrypt");
    expect(nodes.b.daemon.seen).toEqual([]);
    writeSecretFile(roots, root);
    await answers(nodes.a, "b");
    await answers(nodes.b, "a");
  });
});
