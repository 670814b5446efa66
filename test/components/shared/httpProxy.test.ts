import { createServer, type IncomingMessage, type Server } from "node:http";
import { type AddressInfo } from "node:net";
import { type Duplex } from "node:stream";
import { text } from "node:stream/consumers";
import { sendRequest } from "../../../components/shared/http";
import { whyNoAnswer } from "../../../components/shared/httpErrors";
import { proxyFor } from "../../../components/shared/httpProxy";

describe("proxyFor", () => {
  it.each([
    ["https://a.test", { HTTPS_PROXY: "http://p:1" }, "p:1"],
    ["https://a.test", { HTTPS_PROXY: "", https_proxy: "p:1" }, "p:1"],
    ["https://a.test", { HTTP_PROXY: "p:1" }, undefined],
    ["http://a.test", { http_proxy: "p:1", https_proxy: "q:1" }, "p:1"],
    ["http://localhost:8", { http_proxy: "p:1" }, undefined],
    ["http://[::1]:8", { http_proxy: "p:1" }, undefined],
  ])("sends %s with %j to %s", (url, env, proxy) =>
    expect(proxyFor(new URL(url), env)?.host).toBe(proxy),
  );

  it.each([
    ["*", "api.a.test", true],
    ["x.test, A.test", "api.a.test", true],
    [".a.test", "api.a.test", true],
    ["*.a.test", "api.a.test", true],
    ["a.test", "mega.test", false],
    ["a.test:443", "a.test", true],
    ["a.test:8443", "a.test", false],
    ["192.0.2.0/24", "192.0.2.7", true],
    ["192.0.2.0/30,2.7,192.0.2.0/99,", "192.0.2.7", false],
    ["2001:db8::/32", "[2001:db8::1]", true],
    ["[2001:db8::1]:443", "[2001:db8::1]", true],
  ])("no_proxy=%s exempts %s: %s", (no_proxy, host, isDirect) => {
    const proxy = proxyFor(new URL(`https://${host}`), { HTTPS_PROXY: "p:1", no_proxy });
    expect(proxy === undefined).toBe(isDirect);
  });

  it("refuses another kind of proxy without quoting its password", () =>
    expect(() => proxyFor(new URL("https://a.test"), { HTTPS_PROXY: "socks5://u:pw@p" })).toThrow(
      /^HTTPS_PROXY: expected the http:\/\/ or https:\/\/ address of a proxy$/,
    ));
});

describe("sendRequest behind a proxy", () => {
  const before = process.env;
  let seen: string[];
  let address: string;
  let onConnect: (socket: Duplex) => void;
  const note = ({ method, url, headers }: IncomingMessage, body = "") =>
    seen.push([method, url, headers["proxy-authorization"], body].filter(Boolean).join(" "));
  const proxy: Server = createServer((request, response) => {
    void text(request).then((body) => {
      note(request, body);
      const location = `http://${address}/direct`;
      if (request.url?.endsWith("/moved")) response.writeHead(302, { location }).end();
      else response.end("answer");
    });
  }).on("connect", (request: IncomingMessage, socket: Duplex) => {
    note(request);
    onConnect(socket.on("error", () => undefined));
  });
  const LOGIN = `Basic ${btoa("me:p@ss")}`;
  const failure = (deadline = 20_000) =>
    sendRequest("https://api.invalid/", { deadline, idempotent: false }).then(String, whyNoAnswer);

  beforeAll(async () => {
    await new Promise<void>((resolve) => proxy.listen(0, "127.0.0.1", resolve));
    address = `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
    const url = `http://me:p%40ss@${address}`;
    process.env = { HTTP_PROXY: url, HTTPS_PROXY: url };
  });
  beforeEach(() => (seen = []));
  afterAll(() => {
    process.env = before;
    proxy.close();
  });

  it("forwards plain HTTP with its body and the proxy's login", async () => {
    const request = { method: "POST", json: { a: 1 }, deadline: 20_000 };
    expect(await (await sendRequest("http://api.invalid/x", request)).text()).toBe("answer");
    expect(seen).toEqual([`POST http://api.invalid/x ${LOGIN} {"a":1}`]);
  });

  it("chooses again after a redirect", async () => {
    await sendRequest("http://api.invalid/moved", { deadline: 20_000 });
    expect(seen).toEqual([`GET http://api.invalid/moved ${LOGIN}`, "GET /direct"]);
  });

  it("names a proxy that refuses the tunnel, without its login", async () => {
    onConnect = (socket) => socket.end("HTTP/1.1 403 Forbidden\r\n\r\n");
    expect(await failure()).toMatch(new RegExp(`403.*, through the proxy ${address}$`));
    expect(seen).toEqual([`CONNECT api.invalid:443 ${LOGIN}`]);
  });

  it("connects once to a proxy that hangs up", async () => {
    onConnect = (socket) => socket.end();
    expect(await failure(5000)).toContain(`through the proxy ${address}`);
    expect(seen).toHaveLength(1);
  });
});
