import { execFileSync } from "node:child_process";
import { createHmac } from "node:crypto";
import { once } from "node:events";
import * as fs from "node:fs";
import * as http from "node:http";
import * as path from "node:path";
import { certificatesOf } from "../../../../components/features/paths/certificates";
import { eventually } from "../../../eventually";
import { answers, certified, writeSecretFile } from "./certified";
import {
  ask,
  atTheEnd,
  cleanUp,
  edge,
  type Forwarder,
  freePort,
  link,
  type Link,
} from "./forwarders";
import { pair, type PairOptions, SECRET } from "./forwarders";

// No fault of a host may turn an encrypted connection into plaintext. A link on the way records every byte.

jest.setTimeout(120_000);
afterEach(cleanUp);

const PLANTED = { method: "POST", path: "/heartbeat", body: "planted" };
const ENDS = ["a", "b"] as const;

const textOf = (wire: Link): string => Buffer.concat(wire.passed).toString("latin1");
const fileOf = (node: Forwarder): string => path.join(node.folder, "secret.pem");

async function restart(node: Forwarder): Promise<void> {
  await node.kill("SIGKILL");
  await node.start();
}

/** a sends to b over the direct path. */
async function recorded(options: PairOptions = {}) {
  let wire!: Link;
  const mesh = await pair({
    waysToB: async (inbound) => ({ direct: `127.0.0.1:${(wire = await link(inbound)).port}` }),
    ...options,
  });
  const gets = (status: number) =>
    eventually(async () => {
      const answer = await ask(mesh.toB.host, mesh.toB.port, PLANTED);
      expect(answer).toMatchObject({ status });
      return answer.body;
    });
  return { ...mesh, gets, seen: () => textOf(wire) };
}

describe("the direct path stays encrypted", () => {
  it("between forwarders that start on a full disk", async () => {
    const mesh = await recorded({ optionsA: { fullDisk: true }, optionsB: { fullDisk: true } });
    await mesh.gets(200);
    expect(mesh.seen()).not.toContain("planted");
  });

  it("if a running forwarder's certificate file is lost or damaged", async () => {
    const mesh = await recorded();
    const reads = async () =>
      (await mesh.b.events()).filter(({ what }) => what === "encryption").length;
    const before = await reads();
    fs.rmSync(fileOf(mesh.a));
    writeSecretFile(fileOf(mesh.b), "");
    await eventually(async () => (await reads()) > before || undefined);
    await eventually(async () =>
      (await mesh.a.events()).find(({ what }) => what === "encryption refused"),
    );
    // A new connection, with the certificates in memory.
    const { a, b } = mesh.nodes;
    mesh.a.configure({}, { nodes: { a, b: { ...b, direct: `127.0.0.1:${mesh.b.inbound}` } } });
    await eventually(async () => {
      const [direct] = (await mesh.a.status()).peers["b"]?.paths ?? [];
      expect(direct).toMatchObject({ address: `127.0.0.1:${mesh.b.inbound}`, up: true });
      return true;
    });
    expect((await mesh.a.events()).map(({ what }) => what)).not.toContain("not encrypted");
  });

  it("if the clock is outside the certificate's dates", async () => {
    const mesh = await recorded();
    const file = fileOf(mesh.a);
    const key = fs.readFileSync(file, "utf8").replace(/^.*END CERTIFICATE-----\n/s, "");
    const expired = execFileSync("openssl", ["x509", "-in", file, "-signkey", file, "-days", "-1"]);
    for (const end of ENDS) {
      writeSecretFile(fileOf(mesh[end]), `${expired.toString()}${key}`);
      await restart(mesh[end]);
    }
    await mesh.gets(200);
    expect(mesh.seen()).not.toContain("planted");
  });
});

describe("the direct path closes", () => {
  const FAULTS: Record<string, [(file: string, text: string) => unknown, string]> = {
    missing: [(file) => fs.rmSync(file), "No such file"],
    unreadable: [(file) => (fs.rmSync(file), fs.mkdirSync(file)), "Is a directory"],
    "cut short": [(file, text) => writeSecretFile(file, text.slice(0, -40)), "it lacks the"],
    damaged: [(file, text) => writeSecretFile(file, text.replace("MII", "AAA")), "it is damaged"],
    "of another secret": [
      async (file) => writeSecretFile(file, await certificatesOf(`${SECRET}, before`)),
      "it lacks the",
    ],
  };

  it.each(ENDS)("while %s starts without its certificate, and opens with it", async (end) => {
    const mesh = await recorded();
    const [node, file] = [mesh[end], fileOf(mesh[end])];
    const text = fs.readFileSync(file, "utf8");
    // Both ends load the file in the same way.
    for (const [spoil, why] of Object.values(FAULTS).slice(0, end === "a" ? 1 : undefined)) {
      fs.rmSync(file, { recursive: true, force: true });
      writeSecretFile(file, text);
      await spoil(file, text);
      await restart(node);
      expect(await mesh.gets(502)).toMatch(/this node cannot encrypt|cannot load its certificate/);
      const { encryptionProblem, mistake } = await node.status();
      expect([encryptionProblem, mistake]).toEqual([expect.stringContaining(why), null]);
      expect(encryptionProblem).toContain(file);
    }
    // Senders of 0.2.0 and 0.3.0 take any answer with a proof as leave to send plaintext.
    expect(mesh.seen()).not.toMatch(/ 503 [^{]*x-p2p-answer/i);
    writeSecretFile(file, text);
    await mesh.gets(200);
    expect((await node.status()).encryptionProblem).toBeNull();
    expect(mesh.seen()).not.toContain("planted");
  });

  it("if the peer refuses the question with a proof", async () => {
    const mesh = await recorded();
    // With an outdated list, b takes the number of a for that of another node.
    const { a, b } = mesh.nodes;
    mesh.b.configure({}, { nodes: { b, other: a } });
    await restart(mesh.b);
    expect(await mesh.gets(502)).toContain("b refused it: sender");
    expect(mesh.seen()).not.toContain("planted");
  });

  it("to a forwarder of 0.2.0 or 0.3.0 that has lost its certificate", async () => {
    const asked: (string | undefined)[] = [];
    const older = http.createServer((request, response) => {
      asked.push(request.url);
      const nonce = String(request.headers["x-p2p-identity"]).split(" ")[5];
      const fields = ["b", "404", "-", `${Date.now()}`];
      const mac = createHmac("sha256", SECRET).update(
        ["p2p1", "answer", nonce, ...fields].join("\n"),
      );
      response.statusCode = 404;
      response.setHeader("X-P2P-Answer", ["p2p1", ...fields, mac.digest("hex")].join(" "));
      response.end('{"error": "this node has no certificate", "by": "forwarder"}\n');
    });
    const port = await freePort();
    await once(older.listen(port, "127.0.0.1"), "listening");
    atTheEnd(() => void older.close().closeAllConnections());
    const mesh = await recorded({ waysToB: () => ({ direct: `127.0.0.1:${port}` }) });
    expect(await mesh.gets(502)).toContain("cannot load its certificate");
    expect(new Set(asked)).toEqual(new Set(["/.p2p/tls"]));
  });
});

describe("in mode `both`, a node that has lost its key", () => {
  it("exchanges nothing that a tunnel's edge could read, also after a restart", async () => {
    const wires: Link[] = [];
    const own: Record<string, unknown> = {};
    const paths = async (inbound: number) => {
      const wire = await link(inbound);
      const front = await edge(wire.port);
      wires.push(wire);
      own["caFile"] ??= front.certificate;
      fs.appendFileSync(String(own["caFile"]), fs.readFileSync(front.certificate));
      return { cloudflare: `https://localhost:${front.port}` };
    };
    const { nodes } = await certified(
      { a: { role: "voter", paths }, b: { role: "voter", paths } },
      { mode: "both", own: () => own },
    );
    await answers(nodes.a, "b");
    fs.rmSync(nodes.a.files.file);
    await restart(nodes.a.forwarder);
    expect((await answers(nodes.a, "b", 502)).body).toContain("cannot encrypt");
    await answers(nodes.b, "a", 502);
    expect(wires.map(textOf).join()).not.toContain("/health");
  });

  it("exchanges nothing that a relay could read, and keeps its direct path", async () => {
    const paths = () => ({ relay: ["r"] });
    const { nodes } = await certified(
      { r: { role: "voter" }, a: { paths }, b: { paths } },
      { mode: "both" },
    );
    await answers(nodes.a, "b");
    fs.rmSync(nodes.a.files.file);
    await answers(nodes.a, "b", 502);
    await answers(nodes.a, "r");
    await eventually(async () => {
      expect((await nodes.b.ask("a", PLANTED)).body).toContain("answered 503");
      return true;
    });
    expect((await nodes.a.ask("b", PLANTED)).body).toContain("cannot encrypt");
    expect([...nodes.a.daemon.seen, ...nodes.b.daemon.seen].map(({ url }) => url)).not.toContain(
      PLANTED.path,
    );
  });
});
