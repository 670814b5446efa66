import { execFile } from "node:child_process";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { type AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { promisify } from "node:util";
import { type HttpRequest, retryAfter, sendRequest } from "../../../components/shared/http";
import { projectRoot } from "../../../components/shared/projectRoot";

type Answer = (response: ServerResponse) => void;

let answers: Answer[] = [];
let seen: { headers: IncomingMessage["headers"]; body: string }[] = [];
let url = "";

/** Gives the answers in turn, and repeats the last one. */
const server = createServer((request, response) => {
  void text(request).then((body) => {
    seen.push({ headers: request.headers, body });
    answers[Math.min(seen.length, answers.length) - 1]?.(response);
  });
});

const status =
  (code: number, headers = {}): Answer =>
  (response) =>
    response.writeHead(code, headers).end(`answer ${code}`);
const reset: Answer = (response) => response.destroy();

function send(request: Partial<HttpRequest>, ...given: Answer[]): Promise<Response> {
  answers = given;
  seen = [];
  return sendRequest(url, { deadline: 60_000, pause: 1, ...request });
}

beforeAll(async () => {
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
});
afterAll(async () => {
  server.closeAllConnections();
  await new Promise((resolve) => server.close(resolve));
});

describe("sendRequest", () => {
  it.each([
    [{}, 429, 3],
    [{}, 500, 3],
    [{}, 522, 3],
    [{}, 404, 1],
    [{ method: "POST" }, 429, 3],
    [{ method: "POST" }, 502, 1],
    [{ method: "PATCH" }, 503, 1],
    [{ method: "PUT" }, 500, 1],
    [{ method: "DELETE" }, 500, 1],
    [{ method: "POST", idempotent: true }, 502, 3],
  ])(
    "sends %j, answered with %d, %d times, and returns the response",
    async (request, code, times) => {
      const response = await send(request, status(code));
      expect([response.status, await response.text()]).toEqual([code, `answer ${code}`]);
      expect(seen).toHaveLength(times);
    },
  );

  it("repeats the whole body, with its length", async () => {
    await send({ method: "POST", json: { a: 1 } }, status(429), status(204));
    const sent = {
      body: '{"a":1}',
      headers: { "content-length": "7", "content-type": "application/json" },
    };
    expect(seen).toMatchObject([sent, sent]);
  });

  it("retries a read after a broken connection, but not a write", async () => {
    expect((await send({}, reset, status(200))).status).toBe(200);
    await expect(send({ method: "POST" }, reset, status(200))).rejects.toMatchObject({
      message: "fetch failed",
    });
    expect(seen).toHaveLength(1);
  });

  it("waits for Retry-After instead of its own pause", async () => {
    const busy = status(502, { "retry-after": "0" });
    expect((await send({ pause: 3_600_000 }, busy, status(200))).status).toBe(200);
  });

  it("gives up at once if the server asks for a long wait", async () => {
    const response = await send({}, status(429, { "retry-after": "21" }), status(200));
    expect([response.status, response.headers.get("retry-after")]).toEqual([429, "21"]);
  });

  it.each<[string, Answer]>([
    ["headers", () => undefined],
    ["body", (response) => response.writeHead(200).write("{")],
  ])("ends at the deadline while it waits for the %s, without a retry", async (_, stall) => {
    await expect(send({ deadline: 500 }, stall, status(200))).rejects.toMatchObject({
      name: "TimeoutError",
    });
  });

  it("does not quote an invalid token", async () => {
    await expect(send({ headers: { authorization: "Bearer se\ncret" } })).rejects.toThrow(
      /^a header, such as the token, contains an invalid character$/,
    );
  });

  it("refuses a redirect if asked to", async () => {
    const moved = status(302, { location: "/elsewhere" });
    expect((await send({}, moved, status(200))).status).toBe(200);
    await expect(send({ redirect: "error" }, moved)).rejects.toMatchObject({
      cause: { message: "unexpected redirect" },
    });
  });

  it("runs from the sources, although its library is an ES module", async () => {
    answers = [status(200)];
    const client = JSON.stringify(require.resolve("../../../components/shared/http"));
    const script = `require(${client}).sendRequest("${url}", { deadline: 60000 }).then((r) => r.text()).then(console.log)`;
    const argv = ["--require", "./bin/runtime/transpile.js", "--eval", script];
    const printed = await promisify(execFile)(process.execPath, argv, { cwd: projectRoot() });
    expect(printed).toEqual({ stdout: "answer 200\n", stderr: "" });
  });
});

describe("retryAfter", () => {
  it.each([
    ["3", 3000],
    ["0", 0],
    ["Sun, 22 Nov 2026 07:00:10 GMT", 10_000],
    ["Sun, 22 Nov 2026 06:00:00 GMT", 0],
    ["Sun Nov 22 07:00:10 2026", 10_000],
    ["1.5", 1500],
    ["-1", undefined],
    ["soon", undefined],
    [null, undefined],
  ])("reads %s as %s ms", (header, wait) => {
    expect(retryAfter(header, Date.parse("2026-11-22T07:00:00Z"))).toBe(wait);
  });
});
