/**
 * Seeded mishaps between three real forwarders, copiers and starters. After each one, no host has lost a newer file or a
 * confirmed row, every confirmed file of games or a champion is on some host, and no receiver has a broken model. A disk is
 * full by its limit; test_month_slow.py counts the bytes.
 */

import { type ChildProcess, spawnSync } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { join } from "node:path";
import { copiesSettings } from "../../../../components/fleet/settings/features/copies";
import { RINGRIFT_COPIES } from "../../../../components/ringrift/copies";
import { randomNumbers } from "../../../conformance/random";
import { isSoak } from "../../../e2e/soak";
import { eventually } from "../../../eventually";
import { cleanUp } from "../paths/forwarders";
import { age, background, end, type Node, type Nodes, PAUSE, python, startNodes } from "./nodes";
import { add, configure, confirms, ELO, json, MODEL, starter } from "./standbyNodes";

jest.setTimeout(1_800_000);
afterEach(cleanUp);

const NAMES = ["a", "b", "c"] as const;
type Name = (typeof NAMES)[number];

const RULES = copiesSettings.copies.parse({
  models: { ...RINGRIFT_COPIES["promoted-models"], interval: 1 },
  candidates: "off",
});
const TRAINING_FILES = ["data/training/a.npz", "data/training/b.npz", "data/training/c.npz"];
/** Dies in a transaction that has reached the file, so that the next reader has to roll it back. */
const KILLED = `import os, sqlite3, sys
db = sqlite3.connect(sys.argv[1], timeout=60, isolation_level=None)
db.executescript("""PRAGMA journal_mode=delete; INSERT INTO ratings VALUES (1500); PRAGMA cache_size=1; BEGIN;
DELETE FROM ratings; CREATE TABLE moves AS SELECT randomblob(200000);""")
os._exit(0)`;
const COUNT = `import sqlite3, sys
print(sqlite3.connect(f"file:{sys.argv[1]}?immutable=1", uri=True).execute("SELECT count(*) FROM ratings").fetchone()[0])`;
const PLAY = `import os, sqlite3, sys
os.makedirs(os.path.dirname(sys.argv[1]), exist_ok=True)
sqlite3.connect(sys.argv[1]).execute(f"CREATE TABLE games AS SELECT '{sys.argv[2]}' AS moves")`;
const DAEMON = "import sys; print(flush=True); sys.stdin.read()";

/** A ZIP without members, after a header and a number. It is whole if it has its end record. */
const model = (version: number): Buffer =>
  Buffer.concat([Buffer.from(`PK\x03\x04${version};PK\x05\x06`), Buffer.alloc(18)]);

class Fleet {
  private leader: Name = "a";
  private standby: Name = "b";
  private term = 1;
  private former: Name[] = [];
  private daemon: ChildProcess;
  private readonly copiers = new Map<Name, ChildProcess>();
  /** What the team has done: its latest whole model, its ratings, and its deletions. */
  private version = 0;
  private ratings = 0;
  private readonly deleted: string[] = [];
  /** The latest model that each host has had. */
  private readonly had = new Map<Name, number>();
  /** Each confirmed file of games, and each further champion, contains one of these texts. */
  private confirmed: string[] = [];
  private rounds = 0;

  constructor(
    private readonly nodes: Nodes<Name>,
    private readonly pick: <T>(items: readonly T[]) => T,
  ) {
    this.daemon = nodes.daemon;
  }

  async begin(): Promise<void> {
    for (const path of TRAINING_FILES.slice(0, isSoak ? 3 : 1)) this.node().write(path, path);
    this.configure();
    await this.write();
    for (const name of NAMES) this.copiers.set(name, this.node(name).start());
  }

  write(): Promise<void> {
    // The file's time says nothing: every other model looks older than the one before it.
    this.node().write(MODEL, model(++this.version));
    if (this.version % 2 === 0) fs.utimesSync(this.node().path(MODEL), 1000, 1000 - this.version);
    this.rate();
    return Promise.resolve();
  }

  delete(): Promise<void> {
    const path = TRAINING_FILES[this.deleted.length % TRAINING_FILES.length] ?? "";
    fs.rmSync(this.node().path(path), { force: true });
    this.deleted.push(path);
    return Promise.resolve();
  }

  async cutOff(): Promise<void> {
    this.node().write(MODEL, model(this.version + 1).subarray(0, this.pick([0, 2, 12])));
    await Promise.all(this.followers().map((name) => this.node(name).problem("damaged")));
  }

  killWriter(): Promise<void> {
    python(KILLED, this.node().path(ELO));
    age(this.node().path(ELO));
    this.ratings++;
    return Promise.resolve();
  }

  async deleteFolder(): Promise<void> {
    const { games, champion } = await this.play();
    for (const path of ["data/games", champion])
      fs.rmSync(this.node().path(path), { recursive: true });
    await this.reportsDeletion(games);
  }

  /** The games' folder leaves the data for good, and that of the models for a while. */
  async renameFolders(): Promise<void> {
    const { games } = await this.play();
    const away = (name: string) => join(this.node().home, `${name}-${this.rounds}`);
    fs.renameSync(this.node().path("data/games"), away("games"));
    await this.reportsDeletion(games);
    fs.renameSync(this.node().path("models"), away("models"));
    await this.reportsLoss();
    fs.renameSync(away("models"), this.node().path("models"));
  }

  /** The leader starts with an empty disk in the same term, and a person moves it to the standby. */
  async rebuild(): Promise<void> {
    await this.play();
    const [name, node] = [this.leader, this.node()];
    await Promise.all([this.daemon, this.copiers.get(name)!].map((child) => end(child)));
    // A running forwarder rewrites the markers when its state is gone, and could put the old one on the new disk.
    await node.forwarder.kill("SIGTERM");
    // What this host has kept as an earlier standby has no second copy, and goes with its disk.
    this.confirmed = this.confirmed.filter((text) => !this.has(name, text, "data/standby/deleted"));
    this.forgetState(name);
    for (const folder of ["data", "models"]) {
      fs.renameSync(node.path(folder), join(node.home, `${folder}-${this.rounds}`));
      fs.mkdirSync(node.path(folder), { recursive: true });
    }
    add(node, 1);
    await node.forwarder.start();
    await this.startDaemon();
    this.copiers.set(name, node.start());
    await this.reportsLoss();
    await this.moveTo(this.standby);
  }

  /** The host that gets the leader's folder then takes over, with ratings that are newer than it. */
  async copyByHand(): Promise<void> {
    const to = this.pick(this.followers());
    const folders = [this.leader, to].map((name) => this.node(name).path("data/"));
    await end(this.copiers.get(to)!);
    // The code 24 is for files that vanish meanwhile.
    expect([0, 24]).toContain(spawnSync("rsync", ["-a", ...folders]).status);
    this.copiers.set(to, this.node(to).start());
    this.rate();
    await this.moveTo(to);
  }

  async fillDisk(): Promise<void> {
    const standby = this.node(this.standby);
    const stored = () =>
      standby.files().filter((path) => /^data\/standby\/deleted\/.*npz/.test(path));
    const kept = stored();
    for (const name of NAMES) this.node(name).limitDisk(0);
    this.node().write(`data/training/export${++this.rounds}.npz`, `export ${this.rounds}`);
    await this.write();
    await Promise.all(this.followers().map((name) => this.node(name).problem("disk")));
    await this.checkRatings();
    // The team's limit does not concern the standby: it takes the new file, and gives up none.
    await standby.gets(
      `data/standby/latest/data/training/export${this.rounds}.npz`,
      `export ${this.rounds}`,
    );
    expect(stored()).toEqual(expect.arrayContaining(kept));
    for (const name of NAMES) this.node(name).limitDisk(100);
  }

  move(): Promise<void> {
    this.rate();
    return this.moveTo(this.pick(this.followers()));
  }

  private async moveTo(next: Name): Promise<void> {
    [this.leader, this.former] = [next, [this.leader]];
    if (this.standby === next) this.standby = this.pick(this.followers());
    await end(this.daemon);
    this.configure();
    this.nodes.assign(next, ++this.term, NAMES);
    await this.startDaemon();
  }

  changeStandby(): Promise<void> {
    this.standby = this.followers().find((name) => name !== this.standby) ?? this.standby;
    this.configure();
    return Promise.resolve();
  }

  /** An uninstall keeps only `models` and `data`. */
  async reinstall(): Promise<void> {
    this.rate();
    await Promise.all([this.daemon, ...this.copiers.values()].map((child) => end(child)));
    for (const name of NAMES) this.forgetState(name);
    await this.startDaemon();
    for (const name of NAMES) this.copiers.set(name, this.node(name).start());
  }

  /** Looks at the models all the time, while it waits for the copies. */
  async check(): Promise<void> {
    const faults = new Set<string>();
    const look = () =>
      this.followers().map((name) => {
        const content = fs.readFileSync(this.node(name).path(MODEL));
        const version = Number.parseInt(content.subarray(4).toString());
        const had = this.had.get(name) ?? 0;
        // A former leader has the model that was cut off there, until the good one arrives.
        if (content.equals(model(version)) ? version < had : had > 0)
          faults.add(
            `${name} has had model ${had}, and now has ${JSON.stringify(String(content))}`,
          );
        if (content.equals(model(version))) this.had.set(name, Math.max(had, version));
        return content.equals(model(this.version));
      });
    this.had.delete(this.leader);
    await Promise.all([
      eventually(() => look().every(Boolean) || faults.size > 0 || undefined),
      this.checkRatings(),
    ]);
    look();
    expect([...faults]).toEqual([]);
    expect(this.deleted.filter((path) => fs.existsSync(this.node().path(path)))).toEqual([]);
    const lost = this.confirmed.filter((text) => !NAMES.some((name) => this.has(name, text, ".")));
    expect(lost).toEqual([]);
  }

  /** Makes games and a champion of a further board, and waits until the standby has confirmed both. */
  private async play(): Promise<{ games: string; champion: string }> {
    const name = `canonical_board${++this.rounds}`;
    const [games, champion] = [`data/games/${name}.db`, `models/${name}.pth`];
    const [moves, weights] = [`moves of ${name};`, `weights of ${name};`];
    python(PLAY, this.node().path(games), moves);
    age(this.node().path(games));
    this.node().write(champion, weights);
    const isConfirmed = (text: string) => this.has(this.standby, text, "data/standby/objects");
    await eventually(() => [moves, weights].every(isConfirmed) || undefined, PAUSE);
    this.confirmed.push(moves, weights);
    return { games, champion };
  }

  private has(name: Name, text: string, folder: string): boolean {
    return spawnSync("grep", ["-rqsF", text, this.node(name).path(folder)]).status === 0;
  }

  private async reportsDeletion(path: string): Promise<void> {
    const list = this.node(this.standby).path("data/standby/deleted.json");
    const kept: unknown = expect.objectContaining({ path, unaccepted: true });
    await eventually(() => expect(json(list)["files"]).toContainEqual(kept) ?? true);
  }

  private async reportsLoss(): Promise<void> {
    const record = this.node(this.standby).path("data/standby/copy.json");
    await eventually(() => {
      if (json(record)["isEmptied"] === true) return true;
      throw new Error(`the standby reports no loss: ${JSON.stringify(json(record))}`);
    });
  }

  private forgetState(name: Name): void {
    for (const file of ["led.json", "expected.json", "marked.json", "copies"])
      fs.rmSync(join(this.node(name).folder, "state", file), { recursive: true, force: true });
  }

  /** The standby gets its rows from the leader, so this also counts the leader's. */
  private async checkRatings(): Promise<void> {
    const standby = this.node(this.standby);
    await confirms(standby);
    const record = json(standby.path("data/standby/copy.json"));
    const file = `data/standby/generations/${String(record["generation"])}/${ELO}`;
    const rows = Number(python(COUNT, standby.path(file)));
    expect([record["source"], rows]).toEqual([this.leader, this.ratings]);
  }

  private rate(): void {
    add(this.node(), 1);
    // Otherwise the standby takes snapshots until the database has been quiet for two seconds.
    for (const suffix of ["", "-wal"]) age(this.node().path(ELO + suffix));
    this.ratings++;
  }

  private async startDaemon(): Promise<void> {
    const daemon = (this.daemon = background("-IB", ...starter(this.node(), DAEMON)));
    await Promise.race([once(daemon.stdout ?? daemon, "data"), once(daemon, "exit")]);
    expect(daemon.exitCode).toBeNull();
  }

  private configure(): void {
    for (const name of NAMES)
      configure(
        this.node(name),
        this.former,
        { host: this.standby, games: true },
        name === this.leader ? {} : RULES,
      );
  }

  private node(name = this.leader): Node {
    return this.nodes.all[name];
  }

  private followers(): Name[] {
    return NAMES.filter((name) => name !== this.leader);
  }
}

const MISHAPS = [
  "write",
  "delete",
  "cutOff",
  "killWriter",
  "fillDisk",
  "move",
  "changeStandby",
  "reinstall",
  "deleteFolder",
  "renameFolders",
  "rebuild",
  "copyByHand",
] as const;

// Each of these seeds has found a fault. month.soak.test.ts has many more, with a simulated clock.
it.each(isSoak ? [1, 3, 5] : [1])("loses nothing with seed %i", async (seed) => {
  const random = randomNumbers(seed);
  const pick = <T>(items: readonly T[]): T => items[Math.floor(random() * items.length)] as T;
  const fleet = new Fleet(await startNodes(...NAMES), pick);
  // Each mishap happens once, or four times in the soak.
  const steps = Array.from({ length: isSoak ? 4 : 1 }, () => MISHAPS)
    .flat()
    .map((step) => ({ step, place: random() }))
    .sort((one, other) => one.place - other.place)
    .map(({ step }) => step)
    // Other mishaps include these two.
    .filter((step) => isSoak || (step !== "write" && step !== "move"));
  await fleet.begin();
  await fleet.check();
  for (const [index, step] of steps.entries())
    try {
      await fleet[step]();
      await fleet.check();
    } catch (cause) {
      throw new Error(`after ${steps.slice(0, index + 1).join(", ")}: ${String(cause)}`, { cause });
    }
});
