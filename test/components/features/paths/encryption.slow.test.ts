import { once } from "node:events";
import * as net from "node:net";
import { eventually } from "../../../eventually";
import { itUnless, NEEDS_LOOPBACK_RANGE } from "../../../skip";
import { isAt, relayed } from "../relay/relayed";
import { ask, cleanUp, atTheEnd, freePort, pair, SECRET } from "./forwarders";

const it = itUnless(NEEDS_LOOPBACK_RANGE);

// The direct path leads over public networks. Here, something on the way records every byte, or answers by itself.

jest.setTimeout(120_000);
afterEach(cleanUp);

const BODY = "a planted body ".repeat(2_000);

/** Listens on a free port. */
async function onTheWay(serve: (client: net.Socket) => void): Promise<number> {
  const [port, open] = [await freePort(), new Set<net.Socket>()];
  const server = net.createServer((client) => {
    open.add(client.on("error", () => undefined));
    serve(client);
  });
  await once(server.listen(port, "127.0.0.1"), "listening");
  atTheEnd(() => {
    for (const socket of open) socket.destroy();
    server.close();
  });
  return port;
}

/** A way to a port that records what passes in both directions. */
async function tapped(target: number): Promise<{ port: number; text: () => string }> {
  const seen: Buffer[] = [];
  const port = await onTheWay((client) => {
    const server = net.connect(target, "127.0.0.1").on("error", () => undefined);
    client.on("data", (data) => seen.push(data)).pipe(server);
    server.on("data", (data) => seen.push(data)).pipe(client);
  });
  return { port, text: () => Buffer.concat(seen).toString("latin1") };
}

describe("the direct path", () => {
  const post = ({ host, port }: { host: string; port: number }, body = BODY) =>
    ask(host, port, { method: "POST", path: "/planted", body });

  it("is encrypted in both directions", async () => {
    let tap: Awaited<ReturnType<typeof tapped>> | undefined;
    const mesh = await pair({
      waysToB: async (inbound) => {
        tap = await tapped(inbound);
        return { direct: `127.0.0.1:${tap.port}` };
      },
      handle: (_, response) => Boolean(response.end(BODY)),
    });
    const answer = await post(mesh.toB);
    expect([answer.status, answer.body.length]).toEqual([200, BODY.length]);
    expect(tap?.text()).toContain("GET /.p2p/tls");
    expect(tap?.text()).not.toContain("planted");
  });

  it("is plain HTTP to a forwarder of an older release, until that one encrypts too", async () => {
    const mesh = await pair({ optionsB: { encrypts: false } });
    expect((await post(mesh.toB)).status).toBe(200);
    const events = await mesh.a.events();
    expect(events).toContainEqual(
      expect.objectContaining({ what: "not encrypted", peer: "b", reason: "it cannot encrypt" }),
    );
  });

  it("is not used without encryption because something on the way says so", async () => {
    const port = await onTheWay((client) => {
      client.on("data", () => client.end("HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n"));
    });
    const mesh = await pair({ waysToB: () => ({ direct: `127.0.0.1:${port}` }) });
    expect((await post(mesh.toB)).status).toBe(502);
    expect(mesh.daemonB.seen).toEqual([]);
    const [path] = (await mesh.a.status()).peers["b"]?.paths ?? [];
    expect(path?.reason).toBe("answered 404, but not by b");
  });

  it("stays encrypted while hosts get a new fleet secret one after the other", async () => {
    const fresh = `${SECRET}, renewed`;
    let tap: Awaited<ReturnType<typeof tapped>> | undefined;
    const mesh = await pair({
      waysToB: async (inbound) => {
        tap = await tapped(inbound);
        return { direct: `127.0.0.1:${tap.port}` };
      },
    });
    const both = `${fresh}\n${SECRET}\n`;
    for (const [node, text] of [
      [mesh.a, both],
      [mesh.b, both],
      [mesh.b, `${fresh}\n`],
    ] as const) {
      const reads = async () =>
        (await node.events()).filter(({ what }) => what === "encryption").length;
      const before = await reads();
      await node.writeSecret(text);
      await eventually(async () => ((await reads()) > before ? true : undefined));
      const asked = () => post(mesh.toB).then(({ status }) => (status === 200 ? true : undefined));
      await eventually(asked);
    }
    expect((await mesh.a.events()).map(({ what }) => what)).not.toContain("not encrypted");
    expect(tap?.text()).not.toContain("planted");
  });

  it("delivers the refusal of a large body that is still being sent", async () => {
    const mesh = await pair({
      handle: (request, response) => {
        if (request.url !== "/planted") return false;
        response.writeHead(413, { Connection: "close" }).end("too large");
        return true;
      },
    });
    const body = BODY.repeat(600);
    expect(await post(mesh.toB, body)).toMatchObject({ status: 413, body: "too large" });
  });

  it("encrypts what nodes behind NAT send over a relay", async () => {
    const members = await relayed({ handle: (_, response) => Boolean(response.end(BODY)) });
    const { a, b, r1 } = members;
    if (!a || !b || !r1) throw new Error("a member is missing");
    for (const member of [a, b]) await isAt(member, "r1");
    const tap = await tapped(r1.forwarder.inbound);
    // Both connect anew, through the recorder.
    await r1.way.set("refuse");
    for (const member of [a, b]) await isAt(member, "r1", false);
    r1.way.lead(tap.port);
    await r1.way.set("open");
    for (const member of [a, b]) await isAt(member, "r1");
    // The first requests settle the clocks; a large body could not be sent again for that.
    expect((await a.ask("b")).status).toBe(200);
    const answer = await a.ask("b", { method: "POST", path: "/planted", body: BODY });
    expect([answer.status, answer.body.length]).toEqual([200, BODY.length]);
    expect(tap.text()).toContain("GET /.p2p/tls");
    expect(tap.text()).not.toContain("planted");
  });
});
