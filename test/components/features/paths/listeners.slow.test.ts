import { readFileSync } from "node:fs";
import * as https from "node:https";
import { loopbackAddress } from "../../../../hosts/plan/number";
import { eventually } from "../../../eventually";
import { itUnless, NEEDS_LOOPBACK_RANGE } from "../../../skip";
import {
  ask,
  cleanUp,
  edge,
  type Edge,
  forwarder,
  type Forwarder,
  freeNumber,
  freePort,
  pair,
  type Pair,
} from "./forwarders";

const it = itUnless(NEEDS_LOOPBACK_RANGE);

// All external traffic arrives at the one inbound port: directly and over the tailnet as it is, through the node's
// tunnel and the shared entry behind an edge. A forwarder's other listeners are on loopback.
let mesh: Pair;
let door: Edge;

/** A request through the edge: status and error. */
function through(path: string): Promise<[number, string | undefined]> {
  return new Promise((resolve, reject) => {
    const ca = readFileSync(door.certificate);
    const request = https.request(
      { host: "localhost", port: door.port, path, ca, agent: false },
      (answer) => {
        answer.resume();
        const fault = answer.headers["x-p2p-fault"];
        answer.on("end", () =>
          resolve([answer.statusCode ?? 0, typeof fault === "string" ? fault : undefined]),
        );
      },
    );
    request.on("error", reject);
    request.end();
  });
}

beforeAll(async () => {
  mesh = await pair({ ownB: { servesEntry: true } });
  door = await edge(mesh.b.inbound);
});
afterAll(cleanUp);
beforeEach(() => mesh.daemonB.seen.splice(0));

describe("a tunnel and the entry", () => {
  it.each(["/x", "/.p2p/ping", "/.p2p/nodes"])("refuse %s without a certificate", async (path) => {
    expect(await through(path)).toEqual([401, "identity"]);
    expect(mesh.daemonB.seen).toEqual([]);
  });
});

describe("an entry with several voters behind it", () => {
  let newcomer: Forwarder;
  let entryPort: number;
  let many: Edge;
  let voters: readonly [string, number][];

  beforeAll(async () => {
    const numbers = [freeNumber(), freeNumber(), freeNumber()];
    const port = await freePort();
    const entries = { v: { number: numbers[0] ?? 0, port }, w: { number: numbers[1] ?? 0, port } };
    const late = { late: { number: numbers[2] ?? 0, port } };
    const own = { servesEntry: true };
    const serving = await Promise.all(
      Object.keys(entries).map(async (name) => {
        const inbound = await freePort();
        const node = { name, daemonPort: mesh.daemonB.port, inbound, own };
        // Separate listening addresses, since both run on one machine here.
        const caller = { late: { ...late.late, port: await freePort() } };
        return forwarder({ ...node, nodes: { ...caller, [name]: entries[name as "v" | "w"] } });
      }),
    );
    const [v, w] = serving;
    let turn = 0;
    many = await edge(() => ((turn += 1) % 3 === 0 ? v : w)?.inbound ?? 0);
    entryPort = await freePort();
    voters = Object.values(entries).map(({ number }) => [loopbackAddress(number), port]);
    const nodes = {
      ...late,
      v: { ...entries.v, watch: true },
      w: { ...entries.w, watch: true },
    };
    newcomer = await forwarder({
      name: "late",
      daemonPort: mesh.daemonA.port,
      inbound: await freePort(),
      nodes,
      learn: true,
      // Above the voters', whose lists have only themselves and this node.
      head: { serial: 2 },
      entry: `https://localhost:${many.port}`,
      own: { caFile: many.certificate, entryPort },
    });
  });

  it("is used for requests that any of them can answer", async () => {
    for (let done = 0; done < 6; done += 1)
      expect((await ask("127.64.0.0", entryPort)).status).toBe(200);
    expect(mesh.daemonB.seen).toHaveLength(6);
    expect((await newcomer.status()).cutOff).toEqual([]);
  });

  it.each(["POST", "PUT", "DELETE", "OPTIONS"])(
    "answers no %s, so that no daemon records a wrong sender",
    async (method) => {
      const answer = await ask("127.64.0.0", entryPort, { method, body: "hello", path: "/told" });
      expect([answer.status, JSON.parse(answer.body)]).toEqual([
        421,
        {
          error:
            "this is the entry, no node's address, and only GET and HEAD are answered: GET /relay/peers tells the nodes'",
          by: "forwarder",
        },
      ]);
      expect(mesh.daemonB.seen).toEqual([]);
    },
  );

  it("is the path to a voter that has no other, and never to another one", async () => {
    for (const [address, port] of [...voters, ...voters])
      expect(
        (await ask(address, port, { method: "POST", body: "hello", path: "/own" })).status,
      ).toBe(200);
    expect(mesh.daemonB.seen).toHaveLength(4);
    const status = await newcomer.status();
    expect(["v", "w"].map((name) => status.peers[name]?.paths.map(({ path }) => path))).toEqual([
      ["cloudflare"],
      ["cloudflare"],
    ]);
  });
});

describe("an entry whose edge always takes the same voter", () => {
  it("sends a new node the list of all nodes, which it then reaches directly", async () => {
    const names = ["v", "w", "worker"];
    const port = await freePort();
    const inbound = Object.fromEntries(
      await Promise.all(names.map(async (name) => [name, await freePort()] as const)),
    );
    const nodes = Object.fromEntries(
      names.map((name) => [
        name,
        {
          number: freeNumber(),
          port,
          watch: name !== "worker",
          // This voter is reachable only through the entry.
          ...(name === "v" ? {} : { direct: `127.0.0.1:${inbound[name]}` }),
        },
      ]),
    );
    const own = { new: { number: freeNumber(), port } };
    const serving = await Promise.all(
      names.map(async (name) =>
        forwarder({
          name,
          daemonPort: mesh.daemonB.port,
          inbound: inbound[name] ?? 0,
          // All nodes run on one machine here, so only the first one listens for the others and announces them.
          nodes: {
            ...(name === "v" ? nodes : { [name]: nodes[name] as (typeof nodes)[string] }),
            new: { ...own.new, port: await freePort() },
          },
          head: { serial: name === "v" ? 1 : 0 },
          own: { servesEntry: name !== "worker" },
        }),
      ),
    );
    const same = await edge(inbound["v"] ?? 0);
    const newcomer = await forwarder({
      name: "new",
      daemonPort: mesh.daemonA.port,
      inbound: await freePort(),
      learn: true,
      // It knows the certificate of the voter at the entry, but no other node.
      nodes: { ...own, v: { number: nodes["v"]?.number ?? 0, port } },
      entry: `https://localhost:${same.port}`,
      own: { caFile: same.certificate, entryPort: await freePort() },
    });
    const ways = await eventually(async () => {
      const { peers, cutOff } = await newcomer.status();
      const found = names.map((name) => [
        name,
        peers[name]?.paths.map(({ path, address, up }) => [path, address, up]),
      ]);
      const isKnown = names.every((name) => peers[name]?.paths[0]?.up || name === "worker");
      return peers["worker"] && isKnown ? { found, cutOff } : undefined;
    });
    expect(ways).toEqual({
      found: [
        ["v", [["cloudflare", "https://localhost", true]]],
        ["w", [["direct", `127.0.0.1:${inbound["w"]}`, true]]],
        ["worker", [["direct", `127.0.0.1:${inbound["worker"]}`, null]]],
      ],
      cutOff: [],
    });
    expect(serving).toHaveLength(3);
    expect(new Set(same.requests.map(({ url }) => url))).toEqual(new Set(["/.p2p/mtls"]));
    // An edge may challenge clients without a user agent.
    expect(new Set(same.requests.map(({ headers }) => headers["user-agent"]))).toEqual(
      new Set(["p2p-fleet"]),
    );
  });
});

describe("local information", () => {
  it("is on loopback only: the status page and the nodes' addresses", async () => {
    const listening = readFileSync("/proc/net/tcp", "latin1")
      .split("\n")
      .map((line) => line.trim().split(/\s+/))
      .filter((fields) => fields[3] === "0A")
      .map((fields) => (fields[1] ?? "").split(":"))
      .map(([address = "", port = ""]) => [
        Number.parseInt(address.slice(6), 16),
        Number.parseInt(port, 16),
      ]);
    for (const port of [mesh.a.admin, mesh.b.admin, mesh.toB.port])
      expect([
        ...new Set(listening.filter(([, other]) => other === port).map(([first]) => first)),
      ]).toEqual([127]);
  });

  it("cannot be read under another host name, or written", async () => {
    const status = async (host: string, method = "GET") =>
      (await ask("127.0.0.1", mesh.b.admin, { path: "/status", method, headers: { Host: host } }))
        .status;
    expect(await status("rebound.example.com")).toBe(403);
    expect(await status(`127.0.0.1:${mesh.b.admin}`)).toBe(200);
    expect(await status("127.0.0.1", "POST")).toBe(405);
  });
});
