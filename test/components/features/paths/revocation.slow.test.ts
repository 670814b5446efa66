import * as fs from "node:fs";
import * as http from "node:http";
import * as path from "node:path";
import { authorityOf } from "../../../../components/features/identity/certificates";
import { eventually } from "../../../eventually";
import { itUnless } from "../../../skip";
import { answers, certified, type CertifiedNode, changed, without } from "./certified";
import { cleanUp } from "./forwarders";

jest.setTimeout(240_000);
afterEach(cleanUp);

function endless(request: http.IncomingMessage, response: http.ServerResponse): boolean {
  if (request.url !== "/sync/file") return false;
  response.write("the first part");
  return true;
}

/** Starts a download that never ends by itself. */
function download(from: CertifiedNode, to: CertifiedNode): Promise<{ ended: Promise<void> }> {
  return new Promise((resolve, reject) => {
    const target = { host: to.address, port: from.port, path: "/sync/file", agent: false };
    const request = http.get(target, (answer) => {
      answer.on("error", () => undefined).resume();
      resolve({ ended: new Promise((done) => answer.once("close", done)) });
    });
    // A body that is cut ends in a reset, which comes after the promise is settled.
    request.on("error", reject);
  });
}

const serialOf = async (node: CertifiedNode) => (await node.forwarder.status()).identity?.serial;
const hasSerial = (node: CertifiedNode, serial: number) =>
  eventually(async () => ((await serialOf(node)) === serial ? true : undefined));
const relays = (node: CertifiedNode, names: string[]) =>
  eventually(async () => (expect((await node.forwarder.status()).relayed).toEqual(names), true));

describe("a node that has left the list", () => {
  it("loses its open connections in both directions, and gets no new one", async () => {
    const { nodes, entries } = await certified(
      { voter: { role: "voter" }, stays: {}, gone: {} },
      { handle: endless },
    );
    const { voter, stays, gone } = nodes;
    const open = [await download(gone, voter), await download(voter, gone)];
    let hasEnded = false;
    void (await download(stays, voter)).ended.then(() => (hasEnded = true));
    await voter.install({ entries: without(entries, "gone") });
    await Promise.all(open.map(({ ended }) => ended));
    expect((await answers(gone, "voter", 502)).body).toContain("does not admit this node's");
    expect(hasEnded).toBe(false);
  });

  it("loses its mailbox and its streams through the relay", async () => {
    const paths = () => ({ relay: ["relay"] });
    const { nodes, entries } = await certified(
      { relay: { role: "voter" }, stays: { paths }, gone: { paths } },
      { handle: endless },
    );
    await answers(nodes.gone, "stays");
    const { ended } = await download(nodes.gone, nodes.stays);
    await nodes.relay.install({ entries: without(entries, "gone") });
    await ended;
    await relays(nodes.relay, ["stays"]);
    await answers(nodes.gone, "stays", 502);
    await answers(nodes.relay, "stays");
  });

  const withRsync = itUnless(!fs.existsSync("/usr/bin/rsync") && "needs rsync");
  withRsync("loses its running transfers", async () => {
    const { nodes, entries } = await certified({ voter: { role: "voter" }, gone: {} });
    const { folder } = nodes.voter.forwarder;
    const access = JSON.stringify({ folders: [folder], home: folder });
    fs.writeFileSync(path.join(folder, "transfers.json"), access);
    const pid = nodes.voter.forwarder.pid();
    const children = () => fs.readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8");
    const body = "rsync --server --sender -r . nodes";
    const target = `/.p2p/transfers/${"0".repeat(32)}`;
    expect((await nodes.gone.ask("voter", { method: "PUT", path: target, body })).status).toBe(200);
    expect(children()).not.toBe("");
    await nodes.voter.install({ entries: without(entries, "gone") });
    await eventually(() => children() === "" || undefined);
    // It has not simply expired, which takes two minutes.
    expect((await nodes.voter.forwarder.status()).uptimeSeconds).toBeLessThan(100);
  });

  it("is like a voter that has become a worker: its connections end", async () => {
    const { nodes, entries } = await certified(
      { a: { role: "voter" }, b: { role: "voter" } },
      { handle: endless },
    );
    const { ended } = await download(nodes.a, nodes.b);
    await nodes.b.install({ entries: changed(entries, "a", { role: "worker" }) });
    await ended;
    expect((await nodes.a.ask("b", { method: "POST", path: "/start_job" })).status).toBe(403);
  });
});

describe("a host that missed the run", () => {
  it("takes a newer list from a voter and keeps it, until its roots change", async () => {
    const { nodes, entries } = await certified({ voter: { role: "voter" }, late: {}, gone: {} });
    const { voter, late, gone } = nodes;
    await answers(gone, "late");
    await voter.install({ entries: without(entries, "gone"), serial: 3 });
    await hasSerial(late, 3);
    await answers(gone, "late", 502);

    await voter.forwarder.kill("SIGKILL");
    await late.forwarder.kill("SIGKILL");
    late.forwarder.launch();
    await hasSerial(late, 3);
    expect((await gone.ask("late", { path: "/health" })).status).toBe(502);

    const next = await authorityOf("the secret that replaces the first one");
    fs.appendFileSync(late.files.roots, next.root.certificate);
    await hasSerial(late, 1);
  });

  it("takes no list from a worker, no older one, and none that it cannot use", async () => {
    const { nodes, entries } = await certified(
      {
        voter: { role: "voter" },
        late: {},
        liar: { paths: (port) => ({ watch: true, direct: `127.0.0.1:${port}` }) },
      },
      { head: () => ({ serial: 5 }) },
    );
    const { voter, late, liar } = nodes;
    await liar.install({ entries: changed(entries, "liar", { role: "voter" }), serial: 99 });
    await voter.install({ entries: without(entries, "liar"), serial: 4 });
    await late.forwarder.kill("SIGKILL");
    await late.forwarder.start();
    await answers(late, "liar");
    const renamed = { ...without(entries, "late"), renamed: { number: 7, ...entries["late"] } };
    await voter.install({ entries: renamed, serial: 6 });
    await eventually(async () =>
      (await late.forwarder.events()).find(({ what }) => what === "list refused"),
    );
    expect(await serialOf(late)).toBe(5);
    expect(fs.existsSync(path.join(late.forwarder.folder, "state/fetched-nodes.json"))).toBe(false);
  });
});
