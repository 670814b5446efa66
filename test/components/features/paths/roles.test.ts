import type * as http from "node:http";
import { gzipSync } from "node:zlib";
import { itUnless, NEEDS_LOOPBACK_RANGE } from "../../../skip";
import { answers, certified, type CertifiedNode } from "./certified";
import { ask, cleanUp } from "./forwarders";

const it = itUnless(NEEDS_LOOPBACK_RANGE);

// Roles between real forwarders. The lists and the normalization: test/payload/forwarder/test_roles.py.

jest.setTimeout(240_000);

const ORDERS = JSON.stringify({ success: true, commands: [{ type: "start_job" }], work: {} });

function handle({ url = "" }: http.IncomingMessage, response: http.ServerResponse): boolean {
  if (url.endsWith("?gzip"))
    response.writeHead(200, { "Content-Encoding": "gzip" }).end(gzipSync(ORDERS));
  else if (url.endsWith("?redirect")) response.writeHead(307, { Location: "/admin/restart" }).end();
  else if (/^\/(relay\/heartbeat|work\/claim)/.test(url)) response.end(ORDERS);
  else return false;
  return true;
}

let voter: CertifiedNode, worker: CertifiedNode, hidden: CertifiedNode;

beforeAll(async () => {
  const paths = () => ({ relay: ["voter"] });
  const fleet = await certified(
    { voter: { role: "voter" }, worker: {}, hidden: { role: "voter", paths } },
    { handle },
  );
  ({ voter, worker, hidden } = fleet.nodes);
  await answers(worker, "hidden");
});
afterAll(cleanUp);

const post = (from: CertifiedNode, to: string, path: string) =>
  from.ask(to, { method: "POST", path, body: "{}" });

describe("a worker's requests", () => {
  it("are refused and counted if they would start a job, and the path stays up", async () => {
    const paths = ["/start_job", "/start_job?key=planted", "/heartbeat/../start_job", "/work/add"];
    for (const path of paths) expect((await post(worker, "voter", path)).status).toBe(403);
    expect(voter.daemon.seen.filter(({ method }) => method === "POST")).toEqual([]);
    expect((await voter.forwarder.status()).identity?.refusals).toEqual(
      [
        { path: "/start_job", count: 2 },
        { path: "/heartbeat/../start_job", count: 1 },
        { path: "/work/add", count: 1 },
      ].map((one) => ({ node: "worker", role: "worker", method: "POST", ...one })),
    );
    const metrics = await worker.ask("voter", { path: "/.p2p/metrics" });
    expect(metrics.body).toContain("\np2p_role_refusals_total 4\n");
    expect(
      (await worker.forwarder.events()).filter(
        ({ what, peer }) => what === "down" && peer === "voter",
      ),
    ).toEqual([]);
    expect((await post(worker, "voter", "/work/complete")).status).toBe(200);
    expect((await post(voter, "worker", "/start_job")).status).toBe(200);
  });

  it("are not passed on in a relay's name", async () => {
    const path = "/.p2p/forward/hidden/health";
    expect((await worker.ask("voter", { path })).status).toBe(403);
    expect((await ask(voter.address, hidden.port, { path })).status).toBe(200);
  });
});

describe("a worker's answers", () => {
  it("bring no work", async () => {
    const claim = { path: "/work/claim?node_id=x" };
    expect(JSON.parse((await voter.ask("worker", claim)).body)).toMatchObject({ work: null });
    expect((await worker.ask("voter", claim)).body).toBe(ORDERS);
  });

  it("bring no relay commands, in any encoding", async () => {
    const answer = await post(hidden, "worker", "/relay/heartbeat");
    expect(JSON.parse(answer.body)).toMatchObject({ success: true, commands: [] });
    expect((await hidden.forwarder.status()).identity?.refusals).toMatchObject([
      { node: "worker", method: "COMMANDS", path: "/relay/heartbeat", count: 1 },
    ]);
    expect((await post(hidden, "worker", "/relay/heartbeat?gzip")).status).toBe(502);
    expect((await post(worker, "voter", "/relay/heartbeat")).body).toBe(ORDERS);
  });

  it("redirect nobody", async () => {
    expect((await post(voter, "worker", "/heartbeat?redirect")).headers.location).toBeUndefined();
    expect((await post(worker, "voter", "/heartbeat?redirect")).headers.location).toBeDefined();
  });
});
