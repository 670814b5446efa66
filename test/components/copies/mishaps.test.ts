/**
 * Seeded mishaps between three real forwarders, copiers and starters. After each one, no host has lost a newer file or a
 * confirmed row, and no receiver has a broken model. A disk is full by its limit; test_manifest.py has the reserve.
 */

import { type ChildProcess } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { join } from "node:path";
import { copiesSettings } from "../../../components/fleet/settings/features/copies";
import { RINGRIFT_COPIES } from "../../../components/ringrift/copies";
import { randomNumbers } from "../../conformance/random";
import { isSoak } from "../../e2e/soak";
import { eventually } from "../../eventually";
import { cleanUp } from "../paths/forwarders";
import { age, background, end, type Node, type Nodes, python, startNodes } from "./nodes";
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
db = sqlite3.connect(sys.argv[1], 60, isolation_level=None)
db.executescript("""PRAGMA journal_mode=delete; INSERT INTO ratings VALUES (1500); PRAGMA cache_size=1; BEGIN;
DELETE FROM ratings; CREATE TABLE moves AS SELECT randomblob(200000);""")
os._exit(0)`;
const COUNT = `import sqlite3, sys
print(sqlite3.connect(f"file:{sys.argv[1]}?immutable=1", uri=True).execute("SELECT count(*) FROM ratings").fetchone()[0])`;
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

  constructor(
    private readonly nodes: Nodes<Name>,
    private readonly pick: <T>(items: readonly T[]) => T,
  ) {
    this.daemon = nodes.daemon;
  }

  async begin(): Promise<void> {
    for (const path of TRAINING_FILES.slice(0, isSoak ? 3 : 1)) this.node().write(path, model(0));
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

  async fillDisk(): Promise<void> {
    const full = this.pick(this.followers());
    for (const name of [this.leader, full]) this.node(name).limitDisk(0);
    await this.write();
    await this.node(full).problem("disk");
    await this.checkRatings();
    for (const name of NAMES) this.node(name).limitDisk(100);
  }

  async move(): Promise<void> {
    const [old, next] = [this.leader, this.pick(this.followers())];
    this.rate();
    [this.leader, this.former] = [next, [old]];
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
    for (const name of NAMES)
      for (const file of ["led.json", "expected.json", "copies"])
        fs.rmSync(join(this.node(name).folder, "state", file), { recursive: true, force: true });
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
        { host: this.standby },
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
] as const;

it.each(isSoak ? [1, 2, 3, 4, 5] : [1])("loses nothing with seed %i", async (seed) => {
  const random = randomNumbers(seed);
  const pick = <T>(items: readonly T[]): T => items[Math.floor(random() * items.length)] as T;
  const fleet = new Fleet(await startNodes(...NAMES), pick);
  // Each mishap happens once, or four times in the soak.
  const steps = Array.from({ length: isSoak ? 4 : 1 }, () => MISHAPS)
    .flat()
    .map((step) => ({ step, place: random() }))
    .sort((one, other) => one.place - other.place)
    .map(({ step }) => step);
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
