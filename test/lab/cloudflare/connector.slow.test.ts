import { writeFileSync } from "node:fs";
import { type ServerResponse } from "node:http";
import { join } from "node:path";
import { until } from "../../../lab/fleet/until";
import { describeUnless } from "../../skip";
import { whyNoCloudflared } from "./closedNetwork";
import { ACCOUNT, BUILD_MS, Loopback } from "./loopback";

let lab: Loopback;

beforeAll(async () => {
  lab = await Loopback.withCloudflared();
}, BUILD_MS);

afterAll(async () => {
  await lab.close();
});

const token = (fields: object): string => Buffer.from(JSON.stringify(fields)).toString("base64");

describeUnless(whyNoCloudflared())("cloudflared at the lab's edge", () => {
  it("reads its token from a file, is ready, and applies a new configuration at once", async () => {
    const origin = await lab.origin((request, response) => response.end(request.url));
    const { id, token: given } = await lab.tunnel("n1", origin.port, {
      path: "^/(health|status)$",
    });
    const tokenFile = join(lab.folder, "token");
    writeFileSync(tokenFile, `${given}\n`);
    const connector = await lab.connector("", "--token-file", tokenFile);
    await connector.ready();
    await until(async () => (await connector.metrics("/ready")).body.includes('s":4'), 60_000);
    const ready = await connector.metrics("/ready");
    expect([ready.status, JSON.parse(ready.body)]).toEqual([
      200,
      { status: 200, readyConnections: 4, connectorId: expect.stringMatching(/^[0-9a-f-]{36}$/) },
    ]);
    expect(await connector.metrics("/healthcheck")).toEqual({ status: 200, body: "OK\n" });
    const told = await connector.metrics("/diag/tunnel");
    expect(JSON.parse(told.body)).toMatchObject({ tunnelID: id });
    expect((await lab.get("n1", "/health?x")).status).toBe(200);
    expect((await lab.get("n1", "/admin")).status).toBe(404);
    expect((await lab.get("n1", "/health/x")).status).toBe(404);

    const ingress = [{ service: "http_status:418" }];
    const path = `${ACCOUNT}/cfd_tunnel/${id}/configurations`;
    await lab.api("PUT", path, { config: { ingress } });
    await until(async () => (await lab.get("n1", "/health")).status === 418, 60_000, 50);
    expect((await lab.get("n1", "/health")).status).toBe(418);
    const config = await connector.metrics("/config");
    expect(JSON.parse(config.body)).toMatchObject({ version: 2, config: { ingress } });
    const state = await lab.api("GET", `${ACCOUNT}/cfd_tunnel/${id}`);
    expect(state.body.result).toMatchObject({ status: "healthy", conns_inactive_at: null });
    // The token is only in a file.
    expect(connector.stderr).not.toContain(given);
    expect(connector.process.spawnargs.join(" ")).not.toContain(given);
  });

  it("is rejected with a wrong secret, logs it, and retries", async () => {
    const { id } = await lab.tunnel("wrong", 1);
    const wrong = token({ a: lab.stand.account.id, t: id, s: Buffer.alloc(32).toString("base64") });
    const connector = await lab.connector(wrong);
    await connector.said(/Retrying connection in up to 2s/);
    expect(connector.stderr).toContain('error="Unauthorized: Invalid tunnel secret"');
    expect(await connector.metrics("/ready")).toMatchObject({ status: 503 });
    expect(connector.process.exitCode).toBeNull();
    expect(await connector.stop()).toBe(0);
  });

  it("is rejected for a deleted tunnel", async () => {
    const { id, token: given } = await lab.tunnel("deleted", 1);
    await lab.api("DELETE", `${ACCOUNT}/cfd_tunnel/${id}`);
    const connector = await lab.connector(given);
    await connector.said(/Unauthorized: Failed to get tunnel/);
  });

  it("stops accepting requests on SIGTERM, and finishes running ones", async () => {
    const waiting: ServerResponse[] = [];
    const origin = await lab.origin((_, response) => waiting.push(response));
    const { id, token: given } = await lab.tunnel("grace", origin.port);
    const connector = await lab.connector(given);
    await connector.ready();
    const underWay = lab.get("grace");
    await until(() => waiting.length === 1, 60_000);
    const ended = connector.stop("SIGTERM");
    await connector.said(/Initiating graceful shutdown due to signal terminated \.\.\./);
    await connector.said(/Unregistered tunnel connection/);
    await until(() => lab.stand.connectors.connectionsOf(id).length === 0, 60_000);
    expect((await lab.get("grace")).status).toBe(530);
    waiting[0]?.end("finished");
    expect((await underWay).body).toBe("finished");
    expect(await ended).toBe(0);
    const state = await lab.api("GET", `${ACCOUNT}/cfd_tunnel/${id}`);
    expect(state.body.result).toMatchObject({ status: "down" });
  });

  it("reconnects when the edge has closed the connection", async () => {
    const origin = await lab.origin((_, response) => response.end("back"));
    const { id, token: given } = await lab.tunnel("again", origin.port);
    const connector = await lab.connector(given);
    await connector.ready();
    const refused = await lab.api("DELETE", `${ACCOUNT}/cfd_tunnel/${id}`);
    expect([refused.status, refused.body.errors]).toEqual([
      400,
      [{ code: 1022, message: "Cannot delete tunnel because it has active connections" }],
    ]);
    await lab.api("DELETE", `${ACCOUNT}/cfd_tunnel/${id}/connections`);
    await connector.said(/Retrying connection/);
    await until(async () => (await lab.get("again")).status === 200, 60_000, 100);
    expect((await lab.get("again")).body).toBe("back");
    const cascade = await lab.api("DELETE", `${ACCOUNT}/cfd_tunnel/${id}?cascade=true`);
    expect(cascade.status).toBe(200);
  });

  it("answers 502 for a missing origin", async () => {
    const { token: given } = await lab.tunnel("late", 1);
    const connector = await lab.connector(given);
    await connector.ready();
    expect((await lab.get("late")).status).toBe(502);
    await connector.said(/Unable to reach the origin service\. .*originService=http:\/\/127/);
    expect((await connector.metrics("/metrics")).body).toMatch(
      /^cloudflared_tunnel_request_errors 1$/m,
    );
  });

  it("passes on an answer that came before the request was read", async () => {
    const origin = await lab.origin((_, response) => {
      // The origin leaves the closing to cloudflared. Closing with unread data sends a reset, which may beat the answer.
      response.writeHead(413, { connection: "close", "content-length": 8 });
      response.write("too much");
    });
    const { token: given } = await lab.tunnel("early", origin.port);
    await (await lab.connector(given)).ready();
    // The visitor's system takes the whole smaller one, so the next request uses the same connection.
    // It is repeated, because only some answers arrive together with the reset of their stream.
    for (const mebibytes of [...Array<number>(40).fill(1), 8]) {
      const large = Buffer.alloc(mebibytes * 1024 * 1024);
      const { status, body } = await lab.get("early", "/", { method: "POST" }, large);
      expect([status, body]).toEqual([413, "too much"]);
      const next = await lab.get("early", "/", { signal: AbortSignal.timeout(60_000) });
      expect(next.status).toBe(413);
    }
  });

  it("refuses large requests that no rule takes", async () => {
    const { token: given } = await lab.tunnel("ruled", 1, { path: "^/only$" });
    await (await lab.connector(given)).ready();
    const large = Buffer.alloc(8 * 1024 * 1024);
    const statuses: number[] = [];
    // A reset connection loses only some of the answers.
    while (statuses.length < 60)
      statuses.push((await lab.get("ruled", "/", { method: "POST" }, large)).status);
    expect(new Set(statuses)).toEqual(new Set([404]));
  });

  it("answers HEAD, 204 and an empty body unchanged", async () => {
    const origin = await lab.origin((request, response) => {
      if (request.url === "/none") response.writeHead(204).end();
      else response.writeHead(200, { "content-length": "5" }).end("12345");
    });
    const { token: given } = await lab.tunnel("empty", origin.port);
    await (await lab.connector(given)).ready();
    const head = await lab.get("empty", "/", { method: "HEAD" });
    expect([head.status, head.headers["content-length"], head.body]).toEqual([200, "5", ""]);
    expect((await lab.get("empty", "/none")).status).toBe(204);
    expect((await lab.get("empty")).body).toBe("12345");
  });

  it("does not end an answer that the origin has cut off", async () => {
    const origin = await lab.origin((_, response) =>
      response.write("half", () => response.destroy()),
    );
    await (await lab.connector((await lab.tunnel("half", origin.port)).token)).ready();
    await expect(lab.get("half")).rejects.toThrow(/aborted|hang up/);
  });
});
