import { execFileSync, spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as net from "node:net";
import * as path from "node:path";
import { loopbackAddress } from "../../../../hosts/plan/number";
import { eventually } from "../../../eventually";
import { itUnless } from "../../../skip";
import {
  ask,
  cleanUp,
  daemon,
  type Forwarder,
  forwarder,
  freeNumber,
  freePort,
  identityOf,
  pair,
  type Pair,
  temporaryFolder,
} from "./forwarders";

jest.setTimeout(180_000);
afterEach(cleanUp);

const post = (mesh: Pair) => ask(mesh.toB.host, mesh.toB.port, { method: "POST", body: "x" });
const heard = (node: Forwarder, what: string) =>
  eventually(async () => (await node.events()).filter((event) => event.what === what).at(-1));

describe("new settings", () => {
  it("add, move and remove nodes without a restart", async () => {
    const mesh = await pair();
    const pid = mesh.a.pid();
    const other = await daemon();
    const inbound = await freePort();
    const c = { number: freeNumber(), port: mesh.toB.port, direct: `127.0.0.1:${inbound}` };
    const nodes = { ...mesh.nodes, c };
    // On this machine b already listens for a, so c uses another port.
    const a = { number: mesh.nodes["a"]?.number ?? 0, port: await freePort() };
    await forwarder({ name: "c", daemonPort: other.port, inbound, nodes: { a, c } });
    mesh.a.configure({}, { nodes });
    const at = loopbackAddress(c.number);
    await eventually(async () => ((await ask(at, c.port)).status === 200 ? true : undefined));
    expect(other.seen.at(-1)?.from).toBe(mesh.fromA);
    const moved = { ...c, number: freeNumber() };
    mesh.a.configure({}, { nodes: { ...mesh.nodes, c: moved } });
    const later = loopbackAddress(moved.number);
    await eventually(async () => ((await ask(later, c.port)).status === 200 ? true : undefined));
    await expect(ask(at, c.port)).rejects.toThrow("ECONNREFUSED");
    mesh.a.configure({}, { nodes: mesh.nodes });
    await eventually(() =>
      ask(later, c.port).then(
        () => undefined,
        () => true,
      ),
    );
    expect([mesh.a.pid(), (await post(mesh)).status]).toEqual([pid, 200]);
  });

  it.each([
    ["no JSON", "own", "{"],
    ["an unknown key", "own", JSON.stringify({ node: "a", hurry: true })],
    ["two nodes of one number", "nodes", '{"nodes": {"a": {"number": 1}, "b": {"number": 1}}}'],
    ["a list without this node", "nodes", '{"nodes": {}}'],
    ["half of a list", "nodes", '{"nodes": {"a": {"number": 1, "por'],
    ["nested too deeply", "nodes", "[".repeat(200_000)],
    [
      "no address in an address",
      "nodes",
      '{"nodes": {"a": {"number": 1, "cloudflare": "https://[::1"}}}',
    ],
  ] as const)(
    "that are invalid (%s) are rejected and named, and the last valid ones stay, also after kill -9",
    async (_, file, text) => {
      const mesh = await pair();
      mesh.a.writeRaw(file, text);
      const refusal = await heard(mesh.a, "settings refused");
      expect((await mesh.a.status()).mistake).toBe(refusal?.reason);
      expect((await post(mesh)).status).toBe(200);
      await mesh.a.kill("SIGKILL");
      await mesh.a.start();
      // Python's error for deep nesting has the size of the stack, which varies.
      const withoutSize = (text: unknown) => String(text).replace(/\d+ kB/, "");
      expect([(await post(mesh)).status, withoutSize((await mesh.a.status()).mistake)]).toEqual([
        200,
        withoutSize(refusal?.reason),
      ]);
      mesh.a.configure({});
      await eventually(async () => ((await mesh.a.status()).mistake === null ? true : undefined));
    },
  );

  it("keep the last Access token while its file is invalid, and report that once", async () => {
    const good = JSON.stringify({ client_id: "the-id.access", client_secret: "the-secret" });
    const mesh = await pair({ optionsA: { access: good } });
    const file = path.join(mesh.a.folder, "access");
    const ways: [() => void, RegExp][] = [
      [() => fs.rmSync(file), /No such file/],
      [() => mesh.a.writeRaw("access", "{}"), /client_id cannot be a header$/],
    ];
    const says = (reason: RegExp | null) =>
      eventually(async () => {
        const { mistake } = await mesh.a.status();
        return (reason ? reason.test(mistake ?? "") : mistake === null) ? true : undefined;
      });
    for (const [spoil, reason] of ways) {
      spoil();
      await says(reason);
      expect((await post(mesh)).status).toBe(200);
      // Written atomically: a partial file would be rejected again.
      mesh.a.writeRaw("access", good);
      await says(null);
    }
    const events = (await mesh.a.events()).map(({ what }) => what);
    expect(events.filter((what) => what === "access refused")).toHaveLength(ways.length);
  });

  it("that were deleted are reported, with no other effect", async () => {
    const mesh = await pair();
    for (const name of ["own", "nodes"]) fs.rmSync(path.join(mesh.a.folder, name));
    expect((await heard(mesh.a, "settings refused"))?.reason).toMatch(/No such file/);
    await mesh.a.kill("SIGKILL");
    await mesh.a.start();
    expect((await post(mesh)).status).toBe(200);
    expect((await mesh.a.status()).mistake).toMatch(/No such file/);
  });

  it("with missing certificates fall back to the system's and to other paths", async () => {
    const mesh = await pair({
      waysToB: (inbound) => ({
        direct: `127.0.0.1:${inbound}`,
        cloudflare: `https://${"a".repeat(70)}.example`,
      }),
      own: { caFile: "/nonexistent/certificates.pem" },
      optionsA: { methods: ["cloudflare", "direct"] },
    });
    expect((await post(mesh)).status).toBe(200);
    expect((await mesh.a.status()).mistake).toMatch(/No such file/);
    const tunnel = await eventually(async () =>
      (await mesh.a.status()).peers["b"]?.paths.find(({ up }) => up === false),
    );
    expect(tunnel).toMatchObject({ path: "cloudflare", reason: expect.stringMatching(/label/) });
  });

  it("that give the host another node's name are applied as a whole", async () => {
    const mesh = await pair();
    const { fingerprint } = await identityOf("b");
    const [rest, b] = [{ a: mesh.nodes["a"] }, { ...mesh.nodes["b"], fingerprint }];
    mesh.b.configure({ node: "renamed" }, { nodes: { ...rest, renamed: b } });
    mesh.a.configure({}, { nodes: { ...rest, renamed: b } });
    await eventually(async () =>
      (await mesh.a.status()).peers["renamed"]?.paths[0]?.up ? true : undefined,
    );
    expect((await post(mesh)).status).toBe(200);
  });

  it("with a port that is in use are reported, and applied once the port is free", async () => {
    const mesh = await pair();
    const { inbound } = mesh.b;
    await mesh.b.kill("SIGKILL");
    const squatter = net.createServer().listen(inbound, "127.0.0.1");
    await new Promise((resolve) => squatter.once("listening", resolve));
    const started = mesh.b.start();
    const door = await eventually(async () =>
      (await mesh.b.status()).waiting.find((text) => text.includes(String(inbound))),
    );
    expect(door).toMatch(/in use$/);
    squatter.close();
    await started;
    await eventually(async () => ((await post(mesh)).status === 200 ? true : undefined));
  });
});

describe("kill -9", () => {
  it("of either forwarder fails requests of that moment, and none after it", async () => {
    const mesh = await pair();
    for (const node of [mesh.a, mesh.b]) {
      await node.kill("SIGKILL");
      await node.start();
      await eventually(async () => ((await post(mesh)).status === 200 ? true : undefined));
    }
    expect(mesh.daemonB.seen.map(({ from }) => from)).toEqual([mesh.fromA, mesh.fromA]);
    // Events from before the restart are kept.
    await mesh.a.kill("SIGTERM");
    await mesh.a.start();
    expect(
      (await mesh.a.events()).filter(({ what }) => what === "started").length,
    ).toBeGreaterThanOrEqual(2);
  });
});

const canMount = ((): boolean => {
  const folder = temporaryFolder();
  const mounted =
    spawnSync("mount", ["-t", "tmpfs", "-o", "size=64k", "tmpfs", folder]).status === 0;
  if (mounted) execFileSync("umount", [folder]);
  return mounted;
})();

describe("a full disk", () => {
  itUnless(!canMount && "needs the right to mount")(
    "is said, and costs no request; what could not be written is written when there is room",
    async () => {
      const folder = temporaryFolder();
      execFileSync("mount", ["-t", "tmpfs", "-o", "size=64k", "tmpfs", folder]);
      try {
        fs.writeFileSync(path.join(folder, "filler"), Buffer.alloc(1 << 20, 1), { flag: "w" });
      } catch {
        // The disk is full, as intended.
      }
      try {
        const mesh = await pair({ optionsA: { state: folder } });
        const problem = await eventually(
          async () => (await mesh.a.status()).eventsProblem ?? undefined,
        );
        expect(problem).toContain("No space left on device");
        expect((await post(mesh)).status).toBe(200);
        await mesh.a.kill("SIGKILL");
        await mesh.a.start();
        expect((await post(mesh)).status).toBe(200);
        fs.rmSync(path.join(folder, "filler"));
        const file = path.join(folder, "events.jsonl");
        await eventually(() =>
          fs.existsSync(file) && fs.statSync(file).size > 0 ? true : undefined,
        );
        expect((await mesh.a.status()).eventsProblem).toBeNull();
        await mesh.a.kill("SIGTERM");
      } finally {
        execFileSync("umount", ["-l", folder]);
      }
    },
  );
});

describe("an entry", () => {
  it("is enough for a new node: it gets the list of the others", async () => {
    const { edge } = await import("./forwarders");
    const mesh = await pair({ ownB: { servesEntry: true } });
    const door = await edge(mesh.b.inbound);
    const own = await daemon();
    const [inbound, entryPort] = [await freePort(), await freePort()];
    const newcomer = { number: freeNumber(), port: mesh.toB.port };
    await identityOf("late");
    mesh.b.configure({}, { serial: 2, nodes: { ...mesh.nodes, late: newcomer } });
    await eventually(async () => "late" in (await mesh.b.status()).peers || undefined);
    const late = await forwarder({
      name: "late",
      daemonPort: own.port,
      inbound,
      // It knows the voter's certificate, but no path to it.
      nodes: { late: newcomer, b: { number: mesh.nodes["b"]?.number ?? 0, port: mesh.toB.port } },
      entry: `https://localhost:${door.port}`,
      learn: true,
      own: { caFile: door.certificate, entryPort },
    });
    const told = () => ask("127.64.0.0", entryPort, { method: "POST", body: "hello" });
    const before = await told();
    const answer = await ask("127.64.0.0", entryPort);
    expect(JSON.parse(answer.body)).toMatchObject({ from: loopbackAddress(newcomer.number) });
    await eventually(async () => ("a" in (await late.status()).peers ? true : undefined));
    // The nodes have their own addresses, so none may register under the entry's address, before or after the change.
    expect([before.status, (await told()).status]).toEqual([421, 421]);
    expect(mesh.daemonB.seen.filter(({ method }) => method === "POST")).toEqual([]);
    expect((await late.status()).peers["b"]?.paths.map(({ path: way }) => way)).toEqual(["direct"]);
    // b's discovered address is also the pair's own listener, so the new node does not open another one.
    expect(
      (await late.events()).filter(({ what }) => what === "settings").length,
    ).toBeGreaterThanOrEqual(2);
  });

  it("is not used by the nodes that serve it", async () => {
    const peersOf = async (servesEntry: boolean) => {
      const entryPort = await freePort();
      const { a } = await pair({
        own: { servesEntry, entryPort },
        optionsA: { entry: "https://localhost:1", learn: true },
      });
      return Object.keys((await a.status()).peers).sort();
    };
    expect(await peersOf(true)).toEqual(["b"]);
    expect(await peersOf(false)).toEqual(["*", "b"]);
  });
});
