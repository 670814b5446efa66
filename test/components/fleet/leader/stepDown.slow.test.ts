// Real forwarders and the real starter on loopback. The daemon is a process that prints its flag and waits.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync, rmdirSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { starterProgram } from "../../../../components/fleet/leader/part";
import { eventually } from "../../../eventually";
import { nextOutput } from "../../../nextOutput";
import { itUnless, NEEDS_LOOPBACK_RANGE } from "../../../skip";
import {
  atTheEnd,
  cleanUp,
  type Forwarder,
  forwarder,
  freeNumber,
  freePort,
  type NodeEntry,
} from "../../features/paths/forwarders";

const it = itUnless(NEEDS_LOOPBACK_RANGE);

jest.setTimeout(180_000);
afterEach(cleanUp);

const COPY = "# Our fleet.\r\npreferred_leader: a\r\nhosts: {}\r\n";

/** Three voters that know `a` as the leader of this term. */
async function fleetOfThree(term: number) {
  const names = ["a", "b", "c"];
  const nodes: Record<string, NodeEntry> = {};
  for (const name of names) {
    const [port, inbound] = [await freePort(), await freePort()];
    nodes[name] = { number: freeNumber(), port, inbound, watch: true, direct: "127.0.0.1" };
  }
  const all: Forwarder[] = [];
  for (const name of names) {
    // On one machine each forwarder needs its own ports for its peers' loopback addresses.
    const inbound = nodes[name]!.inbound!;
    const daemonPort = await freePort();
    all.push(await forwarder({ name, daemonPort, inbound, nodes: await withOwnPorts(nodes) }));
  }
  const [a, b, c] = all as [Forwarder, Forwarder, Forwarder];
  for (const host of all) assign(host, "a", term);
  for (const host of all) await knows(host, { leader: { node: "a", term } });
  return { a, b, c };
}

async function withOwnPorts(nodes: Record<string, NodeEntry>) {
  const port = await freePort();
  return Object.fromEntries(Object.entries(nodes).map(([name, node]) => [name, { ...node, port }]));
}

/** What `prepare` does: a new list of nodes. */
function assign(host: Forwarder, node: string, term: number, without?: string): void {
  const list = JSON.parse(readFileSync(join(host.folder, "nodes"), "utf8")) as { nodes: object };
  const nodes = Object.fromEntries(Object.entries(list.nodes).filter(([name]) => name !== without));
  host.configure({}, { ...list, nodes, leader: { node, term } });
}

function knows(host: Forwarder, record: object): Promise<unknown> {
  return eventually(async () => {
    const text = readFileSync(join(host.folder, "state", "leader.json"), "utf8");
    expect(JSON.parse(text)).toMatchObject(record);
    return true;
  });
}

/** Starts a host's daemon from a release with the flag. */
async function startDaemon(host: Forwarder, inventory = COPY) {
  const file = (name: string) => join(host.folder, name);
  writeFileSync(file("starter.py"), starterProgram());
  writeFileSync(file("copy.yaml"), inventory);
  const own = [host.name, file("nodes"), file("state"), file("copy.yaml")];
  const daemon = ["/bin/sh", "-c", 'echo "$RINGRIFT_IS_COORDINATOR"; exec sleep 600'];
  const child = spawn("python3", ["-IB", file("starter.py"), ...own, ...daemon], {
    env: { ...process.env, RINGRIFT_IS_COORDINATOR: "true" },
  });
  const ended = once(child, "exit").then(([, signal]) => signal as string);
  atTheEnd(() => void child.kill("SIGKILL"));
  const line = await nextOutput(child);
  const copy = readFileSync(file("copy.yaml"), "utf8");
  return { child, ended, flag: line.trim(), copy };
}

describe("an old leader", () => {
  it("steps down when it returns, stays down over a reboot, and leads again when it is chosen", async () => {
    const { a, b, c } = await fleetOfThree(1);
    await a.kill("SIGKILL");
    // The old leader does not even know the new one.
    assign(a, "a", 1, "b");
    for (const host of [b, c]) assign(host, "b", 2);
    await startDaemon(b);
    await knows(c, { leader: { node: "b", term: 2 }, confirmed: true });

    const returned = await startDaemon(a);
    expect(returned.flag).toBe("true");
    await a.start();
    expect(await returned.ended).toBe("SIGTERM");

    await a.kill("SIGKILL");
    const rebooted = await startDaemon(a);
    expect(rebooted.flag).toBe("false");
    expect(rebooted.copy).toBe(COPY.replace("leader: a", 'leader: "b"'));
    expect(parse(rebooted.copy)).toMatchObject({ preferred_leader: "b" });

    // The starter does not wait for the forwarder to read the new list.
    assign(a, "a", 3);
    expect(await startDaemon(a)).toMatchObject({ flag: "true", copy: COPY });
  });

  it("steps down although it can create no file, and stays down over restarts", async () => {
    const { a, b, c } = await fleetOfThree(1);
    const old = await startDaemon(a);
    await knows(a, { confirmed: true });
    // Files are replaced through these names. A folder there fails that for root too.
    const [record, copy] = [
      join(a.folder, "state", "leader.json.new"),
      join(a.folder, "copy.yaml.new"),
    ];
    for (const path of [record, copy]) mkdirSync(path);
    for (const host of [b, c]) assign(host, "b", 2);
    await startDaemon(b);
    expect(await old.ended).toBe("SIGTERM");
    await knows(a, { leader: { node: "a" } });

    await a.kill("SIGKILL");
    expect(await startDaemon(a)).toMatchObject({
      flag: "false",
      copy: COPY.replace("leader: a", 'leader: "b"'),
    });

    await a.start();
    rmdirSync(record);
    await knows(a, { leader: { node: "b", term: 2 }, confirmed: true });
  });

  it("with a fence has a lease only while it hears that it leads", async () => {
    const { a, b, c } = await fleetOfThree(1);
    const list = JSON.parse(readFileSync(join(a.folder, "nodes"), "utf8")) as {
      nodes: Record<string, object>;
    };
    const fence = { seconds: 8, standby: "b", witnesses: ["b", "c"], quorum: 2 };
    a.configure({}, { ...list, leader: { node: "a", term: 1, fence } });
    const hasLease = (wanted: boolean) =>
      eventually(async () => {
        const { mtimeMs } = statSync(join(a.folder, "state", "leader-lease"));
        expect(mtimeMs > Date.now()).toBe(wanted);
        return true;
      });
    await hasLease(true);
    for (const host of [b, c]) await host.kill("SIGKILL");
    await hasLease(false);
    await c.start();
    await hasLease(true);
  });

  it("keeps leading until the new one runs, even if a new state has restarted the terms", async () => {
    const { a, b, c } = await fleetOfThree(7);
    const old = await startDaemon(a);
    await knows(c, { leader: { node: "a", term: 7 }, confirmed: true });

    for (const host of [a, b, c]) assign(host, "b", 1);
    for (const host of [a, b, c])
      await knows(host, { leader: { node: "b", term: 8 }, confirmed: false });
    expect((await a.events()).map(({ what }) => what)).not.toContain("stepping down");

    const next = await startDaemon(b);
    expect(await old.ended).toBe("SIGTERM");
    expect(next.child.signalCode).toBeNull();
  });
});
