import { once } from "node:events";
import * as fs from "node:fs";
import * as net from "node:net";
import { eventually } from "../../../eventually";
import { answers, certified, type CertifiedNode, changed, type Entries } from "./certified";
import { ask, atTheEnd, cleanUp, freePort } from "./forwarders";

// The modes off, both and required, switched by reload.

jest.setTimeout(240_000);
afterEach(cleanUp);

const plainOf = async (node: CertifiedNode) => (await node.forwarder.status()).identity?.plain;
const hasPlain = (node: CertifiedNode, names: string[]) =>
  eventually(async () => (expect(await plainOf(node)).toEqual(names), true));
const tlsOnly = (entries: Entries) =>
  Object.keys(entries).reduce((all, name) => changed(all, name, { tlsOnly: true }), entries);

describe("a fleet", () => {
  it("goes to `required` and back, host by host, and loses no heartbeat", async () => {
    const { nodes, entries } = await certified(
      { relay: { role: "voter" }, open: {}, hidden: { paths: () => ({ relay: ["relay"] }) } },
      { mode: "off", own: () => ({ holdSeconds: 9 }) },
    );
    const all = Object.entries(nodes);
    const pairs = all.flatMap(([own, node]) =>
      all.filter(([peer]) => peer !== own).map(([peer]) => ({ own, node, peer })),
    );
    for (const { node, peer } of pairs) await answers(node, peer);
    const lost: string[] = [];
    const state = { isRunning: true, sent: 0 };
    const traffic = pairs.map(async ({ own, node, peer }) => {
      while (state.isRunning) {
        const answer = await node.ask(peer, { method: "POST", path: "/heartbeat", body: "{}" });
        if (answer.status !== 200) lost.push(`${own} to ${peer}: ${answer.body}`);
        state.sent++;
        await new Promise((resolve) => setTimeout(resolve, 100));
      }
    });
    try {
      await nodes.open.install({ mode: "both" });
      await hasPlain(nodes.open, ["hidden", "relay"]);
      for (const node of [nodes.hidden, nodes.relay]) await node.install({ mode: "both" });
      for (const [, node] of all) await hasPlain(node, []);
      for (const [, node] of all) await node.install({ entries: tlsOnly(entries) });
      for (const [, node] of all) await node.install({ mode: "required" });
      for (const [, node] of all) await node.install({ mode: "both", entries });
      for (const [, node] of all) await node.install({ mode: "off" });
      for (const { node, peer } of pairs) await answers(node, peer);
    } finally {
      state.isRunning = false;
      await Promise.all(traffic);
    }
    expect(state.sent).toBeGreaterThan(100);
    expect(lost).toEqual([]);
    expect(nodes.relay.daemon.seen.filter(({ url }) => url.includes(".p2p"))).toEqual([]);
  });
});

describe("mode `both`", () => {
  it("refuses signatures in the name of a tlsOnly node, and does not fall back to it", async () => {
    const { nodes, entries } = await certified(
      { a: { role: "voter" }, old: { role: "voter", mode: "off" } },
      { mode: "both" },
    );
    await answers(nodes.a, "old");
    await answers(nodes.old, "a");
    await nodes.a.install({ entries: changed(entries, "old", { tlsOnly: true }) });
    expect((await answers(nodes.old, "a", 502)).body).toContain("refused it: identity");
    expect((await answers(nodes.a, "old", 502)).body).toContain("does not offer mutual TLS");
  });

  it("does not fall back when something on the way declines the upgrade", async () => {
    const heads: string[] = [];
    const server = net.createServer((socket) => {
      socket.on("error", () => undefined);
      socket.once("data", (data) => {
        heads.push(data.toString().split("\r\n")[0] ?? "");
        socket.end("HTTP/1.1 421 No\r\nX-P2P-Fault: receiver\r\nContent-Length: 0\r\n\r\n");
      });
    });
    const port = await freePort();
    await once(server.listen(port, "127.0.0.1"), "listening");
    atTheEnd(() => void server.close());
    const paths = () => ({ direct: `127.0.0.1:${port}` });
    const { nodes } = await certified({ a: {}, b: { paths } }, { mode: "both" });
    expect((await nodes.a.ask("b", { path: "/health" })).status).toBe(502);
    expect(new Set(heads)).toEqual(new Set(["GET /.p2p/mtls HTTP/1.1"]));
  });

  it("signs while its key has not arrived, unless its own entry is tlsOnly", async () => {
    const { nodes, entries } = await certified({ a: {}, b: { role: "voter" } }, { mode: "both" });
    fs.rmSync(nodes.a.files.file);
    await hasPlain(nodes.b, ["a"]);
    await answers(nodes.a, "b");
    await answers(nodes.b, "a");
    expect((await nodes.a.ask("b", { method: "POST", path: "/start_job" })).status).toBe(403);
    await nodes.a.install({ entries: changed(entries, "a", { tlsOnly: true }) });
    expect((await answers(nodes.a, "b", 503)).body).toContain("cannot encrypt");
  });

  it("accepts no signature and no old start key once the list's head says tlsOnly", async () => {
    const { nodes } = await certified(
      { a: { role: "voter" }, b: {}, old: { mode: "off" } },
      { mode: "both", head: () => ({ tlsOnly: true }) },
    );
    await answers(nodes.b, "a");
    expect((await nodes.old.ask("a", { path: "/health" })).status).toBe(502);
    const start = await ask("127.0.0.1", nodes.a.forwarder.inbound, { path: "/.p2p/start" });
    expect(start.status).toBe(410);
  });
});
