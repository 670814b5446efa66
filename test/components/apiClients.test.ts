/** Holds every API client to the same behaviour, against one server on loopback. */

import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { Duplex } from "node:stream";
import timers from "node:timers/promises";
import { ask } from "../../cli/ci/forge";
import { fetchPages, LIST_APIS } from "../../cli/shared/providerLists/fetchPages";
import { askMonitor } from "../../components/features/monitoring/request";
import { TailnetHttp } from "../../components/features/tailnet/http";
import { CloudflareHttp } from "../../components/features/tunnels/http";
import { type ProviderName } from "../../hosts/providers";

const SECRET = "planted-secret";
const REASON = "the quota is used up";

type Answer = (response: ServerResponse, request: IncomingMessage) => void;
let answers: Answer[] = [];
let requests = 0;
let port = 0;
const url = () => `http://127.0.0.1:${port}`;

/** Gives the answers in turn, and repeats the last one. */
const server = createServer((request, response) => {
  requests += 1;
  const answer = answers[Math.min(requests, answers.length) - 1];
  request.resume().on("end", () => answer?.(response, request));
});

const reply =
  (status: number, body: unknown = {}, headers = {}): Answer =>
  (response) =>
    response.writeHead(status, headers).end(typeof body === "string" ? body : JSON.stringify(body));
const ok = reply(200, { success: true, result: [] });
const reset: Answer = (response) => response.destroy();

interface Client {
  readonly read: () => Promise<unknown>;
  /** A request that creates something. */
  readonly write?: () => Promise<unknown>;
  /** An error in the service's format. */
  readonly error: (reason: string) => unknown;
  readonly hasNoSecret?: true;
}

const forge = (name: string, headers: Record<string, string>, error: Client["error"]): Client => ({
  read: () => ask({ name, url: url(), headers, needs: "" }, "GET", "issues"),
  write: () => ask({ name, url: url(), headers, needs: "" }, "POST", "issues", {}),
  error,
});
const list = (provider: ProviderName, error: Client["error"]): Client => ({
  read: () => fetchPages(provider, { [LIST_APIS[provider]?.variable ?? ""]: SECRET }, url()),
  error,
});
const cloudflare = (headers: Record<string, string>): Client => ({
  read: () => new CloudflareHttp({ baseUrl: url(), headers }).call("GET", "zones"),
  write: () => new CloudflareHttp({ baseUrl: url(), headers }).create("zones", {}),
  error: (message) => ({ success: false, errors: [{ code: 1, message }] }),
});
/** Like an SSH channel, it lacks a socket's timeouts. */
const channel = () => {
  const socket = connect(port, "127.0.0.1");
  return Promise.resolve(Duplex.from({ readable: socket, writable: socket } as never));
};
const monitor = (error: Client["error"]): Client => ({
  read: () => askMonitor(channel, { port: 9093, method: "GET", path: "/" }),
  write: () => askMonitor(channel, { port: 9093, method: "POST", path: "/", body: {} }),
  error,
  hasNoSecret: true,
});

const CLIENTS: Readonly<Record<string, Client>> = {
  Tailscale: {
    read: () =>
      new TailnetHttp({
        baseUrl: url(),
        tailnet: "-",
        credentials: { kind: "key", key: SECRET },
      }).request("GET", "/x", ""),
    error: (message) => ({ message }),
  },
  Cloudflare: cloudflare({ Authorization: `Bearer ${SECRET}` }),
  "Cloudflare with a global key": cloudflare({ "X-Auth-Key": SECRET }),
  GitHub: forge("GitHub", { authorization: `Bearer ${SECRET}` }, (message) => ({
    message: "Validation Failed",
    errors: [{ message }],
  })),
  GitLab: forge("GitLab", { "private-token": SECRET }, (text) => ({ message: { base: [text] } })),
  "Vast.ai": list("vast", (msg) => ({ success: false, error: "invalid_args", msg })),
  RunPod: list("runpod", (detail) => ({ title: "Bad Request", status: 400, detail })),
  Vultr: list("vultr", (error) => ({ error, status: 400 })),
  Hetzner: list("hetzner", (message) => ({ error: { code: "invalid_input", message } })),
  Lambda: list("lambda", (message) => ({ error: { code: "global/unknown", message } })),
  Alertmanager: monitor((text) => JSON.stringify(text)),
  Prometheus: monitor((error) => ({ status: "error", errorType: "bad_data", error })),
};

/** The pauses between attempts, which are recorded and skipped. */
let pauses: number[] = [];
/** The deadline of each attempt, which ends only when a test says so. */
let deadlines: { milliseconds: number; expire: () => void }[] = [];

beforeAll(async () => {
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  port = (server.address() as AddressInfo).port;
  jest.spyOn(timers, "setTimeout").mockImplementation((milliseconds = 0) => {
    pauses.push(milliseconds);
    return Promise.resolve();
  });
  jest.spyOn(AbortSignal, "timeout").mockImplementation((milliseconds) => {
    const controller = new AbortController();
    const expire = () => controller.abort(new DOMException("timed out", "TimeoutError"));
    deadlines.push({ milliseconds, expire });
    return controller.signal;
  });
});
afterAll(async () => {
  jest.restoreAllMocks();
  server.closeAllConnections();
  await new Promise((resolve) => server.close(resolve));
});

/** @returns the error's message, or "ok" */
function outcome(call: () => Promise<unknown>, ...given: Answer[]): Promise<string> {
  [answers, requests, pauses, deadlines] = [given, 0, [], []];
  return call().then(
    () => "ok",
    (error: Error) => error.message,
  );
}

describe.each(Object.entries(CLIENTS))("%s", (_, { read, write, error, hasNoSecret }) => {
  it("repeats a read after 429, 5xx and a broken connection, with growing pauses", async () => {
    for (const failure of [reply(429), reply(500), reply(502, "<html>"), reset]) {
      expect(await outcome(read, failure, failure, ok)).toBe("ok");
      const [first = 0] = pauses;
      expect(first).toBeGreaterThanOrEqual(500);
      expect(pauses).toEqual([first, first * 2]);
    }
  });

  it("waits for Retry-After, in seconds or as a date by the server's clock", async () => {
    const date = "Sun, 22 Nov 2020 07:00:00 GMT";
    for (const status of [429, 503])
      for (const after of ["7", "Sun, 22 Nov 2020 07:00:07 GMT"]) {
        expect(await outcome(read, reply(status, {}, { date, "retry-after": after }), ok)).toBe(
          "ok",
        );
        expect(pauses).toEqual([7000]);
      }
  });

  it("gives up with the status and the service's reason", async () => {
    for (const [status, headers, attempts] of [
      [400, {}, 1],
      [503, {}, 3],
      [429, { "retry-after": "1" }, 3],
      [429, { "retry-after": "3600" }, 1],
    ] as const) {
      const message = await outcome(read, reply(status, error(REASON), headers));
      expect(message).toMatch(new RegExp(`${status}.*${REASON}`));
      expect(requests).toBe(attempts);
    }
    expect(await outcome(read, reply(502, "upstream is down\n"))).toContain("upstream is down");
  });

  it("prints a reason on one short line", async () => {
    const message = await outcome(read, reply(400, error(`a\n\u001b[2Jb ${"c ".repeat(900)}`)));
    expect(message).toMatch(/^[ -~]{200,400}$/);
  });

  it.each(["headers", "body"])("ends at the deadline if the %s stall", async (part) => {
    const stall: Answer = (response) => {
      const expire = () => deadlines.at(-1)?.expire();
      if (part === "headers") expire();
      // The pause lets the client begin to read. The result is the same if it has not.
      else response.writeHead(200).write("{", () => setTimeout(expire, 20));
    };
    expect(await outcome(read, stall)).toMatch(/no answer in time|did not answer/);
    expect(requests).toBe(1);
    expect(deadlines[0]?.milliseconds).toBeLessThanOrEqual(30_000);
  });

  it("does not take a response that is cut off for a whole one", async () => {
    const cut: Answer = (response) =>
      response.writeHead(200, { "content-length": 99 }).write("{}", () => response.destroy());
    expect(await outcome(read, cut)).not.toBe("ok");
    expect(requests).toBe(3);
  });

  if (!hasNoSecret)
    it("masks its credentials if the service quotes them", async () => {
      const quote: Answer = (response, request) =>
        reply(401, error(`bad ${SECRET} in ${request.headers.authorization}`))(response, request);
      const message = await outcome(read, quote);
      expect(message).toContain("bad ****");
      expect(message).not.toMatch(new RegExp(`${SECRET}|${btoa(SECRET).slice(0, 12)}`));
    });

  if (write)
    it("repeats a write only at a rate limit", async () => {
      for (const failure of [reply(500), reply(503, {}, { "retry-after": "1" }), reset]) {
        expect(await outcome(write, failure, ok)).not.toBe("ok");
        expect(requests).toBe(1);
      }
      for (const limit of [reply(429), reply(403, {}, { "retry-after": "1" })]) {
        expect(await outcome(write, limit, ok)).toBe("ok");
        expect(requests).toBe(2);
      }
    });
});

it("follows no redirect with a secret in a header that fetch would send on", async () => {
  const moved = reply(302, {}, { location: "/elsewhere" });
  const paths: unknown[] = [];
  const record: Answer = (response, request) => {
    paths.push(request.url);
    moved(response, request);
  };
  const { read } = forge("GitLab", { "private-token": SECRET }, String);
  expect(await outcome(read, record)).toContain("redirect");
  expect(paths).not.toContain("/elsewhere");
});

it("masks an OAuth client's secret", async () => {
  const credentials = { kind: "oauth", id: "k1", secret: SECRET } as const;
  const http = new TailnetHttp({ baseUrl: url(), tailnet: "-", credentials });
  const refused = reply(401, { error: "invalid_client", error_description: `bad ${SECRET}` });
  expect(await outcome(() => http.request("GET", "/x", ""), refused)).toMatch(/bad \*{4}$/);
});

it("accepts that Cloudflare has already deleted an object when the deletion is repeated", async () => {
  const http = new CloudflareHttp({ baseUrl: url(), headers: {} });
  expect(await outcome(() => http.remove("zones/z/dns_records/1"), reset, reply(404))).toBe("ok");
  expect(await outcome(() => http.remove("zones/z/dns_records/1"), reply(403))).not.toBe("ok");
});

it("ends at the deadline if a monitor never opens the channel", async () => {
  const open = () => {
    setImmediate(() => deadlines.at(-1)?.expire());
    return new Promise<never>(() => undefined);
  };
  const read = () => askMonitor(open, { port: 9093, method: "GET", path: "/" });
  expect(await outcome(read)).toBe("no answer in time");
});
