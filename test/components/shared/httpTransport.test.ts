import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { type IncomingMessage } from "node:http";
import { createSecureServer, type Http2ServerRequest } from "node:http2";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { getCACertificates, setDefaultCACertificates } from "node:tls";
import { sendRequest } from "../../../components/shared/http";
import { whyNoAnswer } from "../../../components/shared/httpErrors";

const WORDS = `req -x509 -newkey ed25519 -nodes -days 2 -keyout - -subj /CN=api.invalid -addext
  subjectAltName=DNS:api.invalid,DNS:localhost,IP:127.0.0.1`.split(/\s+/);
const pem = execFileSync("openssl", WORDS, { encoding: "utf8", stdio: "pipe" });
const before = { env: process.env, authorities: getCACertificates() };
const servers: Server[] = [];
const sockets: Socket[] = [];

async function listen(server: Server): Promise<number> {
  servers.push(server.on("connection", (socket) => sockets.push(socket.on("error", () => {}))));
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}

/** Like the real APIs, it prefers HTTP/2. It answers with what it was asked. */
function offeringHttp2(onRequest?: (request: Http2ServerRequest) => void) {
  return createSecureServer({ key: pem, cert: pem, allowHTTP1: true }, (request, response) => {
    onRequest?.(request);
    request.resume().on("end", () => response.end(`${request.httpVersion} ${request.url}`));
  });
}

const ask = (url: string, options = {}): Promise<string> =>
  sendRequest(url, { deadline: 30_000, ...options }).then((one) => one.text(), whyNoAnswer);

beforeAll(() => setDefaultCACertificates([pem.slice(pem.indexOf("-----BEGIN CERTIFICATE"))]));
beforeEach(() => void (process.env = {}));
afterAll(() => {
  process.env = before.env;
  setDefaultCACertificates(before.authorities);
  for (const socket of sockets) socket.destroy();
  for (const server of servers) server.close();
});

it("connects again after a call on a connection that has gone silent", async () => {
  const api = await listen(offeringHttp2());
  let isSilentOnce = false;
  const nat = createServer((client) => {
    const server = connect(api, "127.0.0.1").on("error", () => {});
    let isDead = false;
    server.pipe(client).on("data", (data) => {
      if (isSilentOnce) [isDead, isSilentOnce] = [true, false];
      if (!isDead) server.write(data);
    });
  });
  const url = `https://localhost:${await listen(nat)}/`;
  expect(await ask(url)).toBe("1.1 /");
  isSilentOnce = true;
  expect(await ask(url, { deadline: 500 })).toBe("no answer in time");
  expect(await ask(url)).toBe("1.1 /");
});

it("loses no POST to a server that ends its HTTP/2 sessions", async () => {
  const port = await listen(offeringHttp2((request) => request.stream?.session?.close()));
  const posts = Array.from({ length: 16 }, () =>
    ask(`https://localhost:${port}/`, { method: "POST", json: {} }),
  );
  expect(await Promise.all(posts)).toEqual(Array(16).fill("1.1 /"));
});

describe.each(["localhost", "127.0.0.1"])("the https:// proxy %s, which offers HTTP/2", (name) => {
  let api: number;
  beforeEach(async () => {
    api = await listen(offeringHttp2());
    const proxy = offeringHttp2().on("connect", (_: IncomingMessage, client: Socket) => {
      client.write("HTTP/1.1 200 OK\r\n\r\n");
      client.pipe(connect(api, "127.0.0.1").on("error", () => {})).pipe(client);
    });
    const url = `https://${name}:${await listen(proxy)}`;
    process.env = { HTTP_PROXY: url, HTTPS_PROXY: url };
  });

  it("carries HTTP/1.1 in a tunnel, and forwards plain HTTP", async () => {
    expect(await ask("https://api.invalid/a")).toBe("1.1 /a");
    expect(await ask("http://api.invalid/a")).toBe("1.1 http://api.invalid/a");
  });

  it("leaves an exempt API to HTTP/1.1 too", async () =>
    expect(await ask(`https://localhost:${api}/a`)).toBe("1.1 /a"));

  it("still has the API's certificate checked", async () =>
    expect(await ask("https://other.invalid/", { idempotent: false })).toMatch(/ALTNAME_INVALID/));
});

it.each(["http", "https"])("refuses a proxy with another's certificate, for %s", async (scheme) => {
  const words = [...WORDS.slice(0, -1), "subjectAltName=DNS:api.invalid"];
  const other = execFileSync("openssl", words, { encoding: "utf8", stdio: "pipe" });
  setDefaultCACertificates([other.slice(other.indexOf("-----BEGIN CERTIFICATE"))]);
  const url = `https://127.0.0.1:${await listen(createSecureServer({ key: other, cert: other, allowHTTP1: true }))}`;
  process.env = { HTTP_PROXY: url, HTTPS_PROXY: url };
  expect(await ask(`${scheme}://api.invalid/`, { idempotent: false })).toMatch(
    /ALTNAME_INVALID, through the proxy/,
  );
});
