import { once } from "node:events";
import * as fs from "node:fs";
import * as net from "node:net";
import * as path from "node:path";
import { answers, certified } from "./certified";
import { atTheEnd, cleanUp, raw, temporaryFolder } from "./forwarders";

jest.setTimeout(240_000);
afterEach(cleanUp);

const get = (page: string, more = "") => `GET ${page} HTTP/1.1\r\nHost: relay\r\n${more}\r\n`;
const UPGRADE = get("/.p2p/mtls", "Connection: Upgrade\r\nUpgrade: p2p-tls\r\n");

/** Starts a relay whose firewall has opened its port, and does not list the loopback. */
async function openRelay() {
  const parent = temporaryFolder();
  const file = path.join(parent, "firewall", "open-port.json");
  fs.mkdirSync(path.dirname(file));
  fs.writeFileSync(file, '["192.0.2.0/24", "2001:db8::1"]');
  const relay = { options: { parent }, own: { inboundConnections: 8, headSeconds: 60 } };
  const { nodes, entries } = await certified({ relay, node: { role: "voter" } });
  const port = Number(entries["relay"]?.direct?.split(":")[1]);
  const send = (bytes: string) => raw("127.0.0.1", port, bytes, /\r\n\r\n/);
  return { ...nodes, file, port, send };
}

describe("a relay's open port", () => {
  it("offers an unlisted address only the upgrade, after which a node is served", async () => {
    const { node, send, file } = await openRelay();
    const pages = ["ping", "nodes", "metrics", "mailbox", "mtls", "join", "join/00"];
    const requests = [...pages.map((page) => get(`/.p2p/${page}`)), get("/"), "nonsense\r\n\r\n"];
    for (const request of requests) expect([request, await send(request)]).toEqual([request, ""]);
    expect(await send(UPGRADE)).toMatch(/^HTTP\/1.1 101/);
    await answers(node, "relay");
    fs.writeFileSync(file, '["127.0.0.0/8"]');
    expect(await send(get("/"))).toMatch(/^HTTP\/1.1 401/);
    fs.writeFileSync(file, "damaged");
    expect(await send(get("/"))).toBe("");
  });

  it.each([
    ["begin a handshake", UPGRADE, "[]"],
    ["stay after their refusal", get("/"), '["127.0.0.0/8"]'],
  ])("keeps room beside strangers that %s", async (_, bytes, listed) => {
    const { node, port, file } = await openRelay();
    fs.writeFileSync(file, listed);
    const connect = async (localAddress: string) => {
      const socket = net.connect({ port, host: "127.0.0.1", localAddress, allowHalfOpen: true });
      atTheEnd(() => void socket.destroy());
      await once(
        socket.on("error", () => undefined),
        "connect",
      );
      return socket;
    };
    const answerTo = async (socket: net.Socket, request: string) => {
      socket.write(request);
      return String(await Promise.race([once(socket, "data"), once(socket, "end")]));
    };
    const slowNode = await connect("127.0.0.1");
    for (let count = 0; count < 30; count++) await answerTo(await connect("127.0.0.9"), bytes);
    expect(await answerTo(slowNode, UPGRADE)).toMatch(/^HTTP\/1.1 101/);
    await answers(node, "relay");
  });
});
