/** The standby and a move, between real forwarders and with the real starter. */

import { execFile } from "node:child_process";
import * as fs from "node:fs";
import { join } from "node:path";
import { renderRules } from "../../../components/copies/part";
import { isFresh } from "../../../components/copies/standbyCopy";
import { standbyRules } from "../../../components/copies/standbyRules";
import { starterProgram } from "../../../components/fleet/leader/part";
import { standbySettings } from "../../../components/fleet/settings/features/standby";
import { eventually } from "../../eventually";
import { cleanUp } from "../paths/forwarders";
import { background, end, type Node, PAUSE, python, startNodes, write } from "./nodes";

jest.setTimeout(300_000);
afterEach(cleanUp);

const ELO = "data/unified_elo.db";
const MODEL = "models/canonical_hex8_2p.pth";
const GAMES = "data/games/canonical_hex8_2p.db";

/** Adds rows, and leaves them in the log, as a program does that is killed. */
const ADD = `import os, sqlite3, sys
os.makedirs(os.path.dirname(sys.argv[1]), exist_ok=True)
db = sqlite3.connect(sys.argv[1], isolation_level=None)
db.executescript("PRAGMA journal_mode=WAL; CREATE TABLE IF NOT EXISTS ratings (elo);" + "INSERT INTO ratings VALUES (1500);" * int(sys.argv[2]))
os._exit(0)`;
const COUNT = `import sqlite3, sys
print(sqlite3.connect(sys.argv[1]).execute("SELECT count(*) FROM ratings").fetchone()[0])`;

const add = (node: Node, count: number, path = ELO) => python(ADD, node.path(path), String(count));
const rows = (node: Node, path = ELO) => Number(python(COUNT, node.path(path)));
const json = (path: string) => JSON.parse(fs.readFileSync(path, "utf8")) as Record<string, unknown>;
const report = (node: Node) => json(join(node.folder, "state/copies/restore.json"));

/** `s` is the standby. */
function configure(node: Node, former: string[], more = {}): void {
  const settings = standbySettings.standby.parse({ host: "s", interval: 1, ...more });
  const host = { name: node.forwarder.name, coordinator: true };
  const text = renderRules(host, {}, standbyRules(settings!, former));
  write(join(node.folder, "copies.json"), text ?? "");
}

function run(...argv: string[]): Promise<{ code: unknown; stdout: string; stderr: string }> {
  return new Promise((resolve) =>
    execFile("python3", ["-IB", ...argv], (error, stdout, stderr) =>
      resolve({ code: error?.code ?? 0, stdout, stderr }),
    ),
  );
}

/** The starter's arguments, with a daemon that runs this program. */
function starter(node: Node, ...program: string[]): string[] {
  const file = join(node.folder, "leader-start.py");
  write(file, starterProgram());
  const files = ["nodes.json", "state"].map((name) => join(node.folder, name));
  const interpreter = python("import sys; print(sys.executable)");
  return [file, node.forwarder.name, ...files, "", interpreter, "-c", ...program];
}

/** @returns how a start ends whose daemon prints the number of ratings that it finds */
const start = (node: Node) => run(...starter(node, COUNT, node.path(ELO)));

const passes = (node: Node) =>
  eventually(async () => json(node.path("data/standby/copy.json"))["confirmed"], PAUSE);

const refuses = (node: Node, reason: string) =>
  eventually(async () => {
    expect(json(node.path("data/standby/copy.json"))["error"]).toContain(reason);
    return true;
  }, PAUSE);

const hasLed = (node: Node, term: number) =>
  eventually(async () => json(join(node.folder, "state/led.json")) === (term as never) || undefined);

it("keeps the good copy of a leader that is damaged and then emptied, and restores it once", async () => {
  const nodes = await startNodes("l", "s");
  const { l, s } = nodes.all;
  add(l, 10);
  add(l, 1, "data/coordination/master_loop_state.db");
  add(l, 1, "data/coordination/l_state.db");
  add(l, 1, GAMES);
  l.write(MODEL, "promoted");
  add(s, 3);
  configure(s, []);
  s.start();
  const first = await passes(s);
  // Nothing has changed, and the copy is confirmed all the same.
  await eventually(async () => expect(await passes(s)).not.toEqual(first) ?? true, PAUSE);
  const copy = s.fact()?.standby;
  expect(copy).toMatchObject({ source: "l", term: 1, error: null, generations: 1 });
  expect(isFresh(copy, "l")).toBe(true);

  for (const suffix of ["-wal", "-shm"]) fs.rmSync(l.path(ELO + suffix));
  l.write(ELO, "no database");
  await refuses(s, `${ELO}: it is no SQLite database`);
  const confirmed = await passes(s);
  fs.rmSync(l.path(ELO));
  await refuses(s, `${ELO} has 0 rows at the leader, and 10 in the copy`);
  add(l, 1);
  l.write(MODEL, "untrained");
  await refuses(s, `${ELO} has 1 rows at the leader, and 10 in the copy`);
  expect(await passes(s)).toEqual(confirmed);

  await l.forwarder.kill("SIGKILL");
  configure(s, ["l"]);
  nodes.assign("s", 2, ["s"]);
  expect(await start(s)).toMatchObject({ code: 0, stdout: "10\n" });
  expect(report(s)).toMatchObject({ outcome: "earlier", problems: ["l does not answer"] });
  expect(rows(s, `${String(report(s)["replaced"])}/${ELO}`)).toBe(3);
  expect(fs.readFileSync(s.path(MODEL), "utf8")).toBe("promoted");
  expect(s.files().filter((name) => !name.startsWith("data/standby/"))).toEqual([
    "data/coordination/master_loop_state.db",
    ELO,
    MODEL,
  ]);

  add(s, 1);
  expect(await start(s)).toMatchObject({ code: 0, stdout: "11\n" });
  expect(s.fact()?.standby?.error).toContain("it leads now");
});

it("takes a last copy from a leader that no run has told, and brings the data back", async () => {
  const nodes = await startNodes("l", "n");
  const { l, n } = nodes.all;
  await hasLed(l, 1);
  await end(nodes.daemon);
  // It writes its last rating when its forwarder makes it step down.
  const writer = `import signal, sys, time
signal.signal(signal.SIGTERM, lambda *_: time.sleep(2) or exec(sys.argv[3], {})); print(flush=True); time.sleep(999)`;
  const daemon = background(...starter(l, writer, l.path(ELO), "1", ADD));
  await new Promise((resolve) => daemon.stdout?.once("data", resolve));
  add(l, 4);
  add(l, 2, GAMES);
  l.write(MODEL, "promoted");
  configure(n, ["l"], { games: true });
  nodes.assign("n", 2, ["n"]);

  const prefetch = () => run(join(n.folder, "copier.py"), "prefetch", "l");
  n.limitDisk(0);
  expect((await prefetch()).stdout).toContain("would take the disk of n");
  n.limitDisk(100);
  expect((await prefetch()).stdout).toBe('{"obstacle": null}\n');
  expect(await start(n)).toMatchObject({ code: 0, stdout: "5\n" });
  expect(report(n)).toMatchObject({ source: "l", outcome: "last", replaced: null });
  expect(rows(n, GAMES)).toBe(2);

  add(n, 2);
  configure(l, ["n"]);
  nodes.assign("l", 3, ["l", "n"]);
  l.limitDisk(0);
  const refused = await start(l);
  expect(refused).toMatchObject({ code: 1, stdout: "" });
  expect(refused.stderr).toContain("error: the last copy from n failed, and no other is fresh");
  l.limitDisk(100);
  expect(await start(l)).toMatchObject({ code: 0, stdout: "7\n" });
  expect(rows(l, `${String(report(l)["replaced"])}/${ELO}`)).toBe(5);
  // It had that model already.
  expect(l.files().filter((name) => name.endsWith(".pth"))).toEqual([MODEL]);
});
