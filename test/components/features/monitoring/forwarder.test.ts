import { itUnless, NEEDS_LOOPBACK_RANGE } from "../../../skip";
import { ask, cleanUp, pair, type Pair } from "../paths/forwarders";

const it = itUnless(NEEDS_LOOPBACK_RANGE);

const PATH = "/.p2p/metrics";
let mesh: Pair;

beforeAll(async () => {
  mesh = await pair();
});
afterAll(cleanUp);

/** Name with labels → value, without values that change over time. */
function samples(text: string): Record<string, string> {
  const lines = text.split("\n").filter((line) => line !== "" && !line.startsWith("#"));
  const found = lines.map((line) => [line.replace(/ \S+$/, ""), line.replace(/^.* /, "")]);
  const { p2p_time_seconds: time, ...rest } = Object.fromEntries(found) as Record<string, string>;
  expect(Math.abs(Number(time) * 1000 - Date.now())).toBeLessThan(60_000);
  return rest;
}

describe("a node's metrics", () => {
  it("can be read by a monitor at the node's address, whatever the daemon's state", async () => {
    await mesh.daemonB.close();
    const { host, port } = mesh.toB;
    const answer = await ask(host, port, { path: PATH });
    expect([answer.status, answer.headers["content-type"]]).toEqual([
      200,
      "text/plain; version=0.0.4; charset=utf-8",
    ]);
    expect(samples(answer.body)).toMatchObject({
      p2p_forwarder_ready: "1",
      // This machine has no exporter, or one that another process started.
      p2p_exporter_up: expect.stringMatching(/^[01]$/) as unknown,
      'p2p_path_up{path="direct",peer="a"}': expect.stringMatching(/^[01]$/) as unknown,
    });
    expect(mesh.daemonB.seen).toEqual([]);
  });

  it("are not sent to strangers", async () => {
    expect((await ask("127.0.0.1", mesh.b.inbound, { path: PATH })).status).toBe(401);
  });

  it("of a monitor itself are served on its loopback", async () => {
    const { status, body } = await ask("127.0.0.1", mesh.a.admin, { path: PATH });
    expect([status, samples(body)["p2p_forwarder_ready"]]).toEqual([200, "1"]);
  });
});
