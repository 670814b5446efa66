/**
 * Times the standby's first copy, a round with nothing to copy, and a move of the leader to the standby, between real
 * forwarders on loopback. Needs Linux, and room for the large files twice.
 *
 * npm run bench -- standby [FACTOR] [MEGABYTES]   defaults: 1, 150
 *
 * The leader has FACTOR times the team's data: 20 MB of ratings, 12 models, 12 training files, and 200 files of games
 * that no worker has. MEGABYTES is the size of each model and training file.
 */

import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { RINGRIFT_COPIES } from "../../components/ringrift/copies";
import { end, type Node, python, startNodes } from "../components/features/copies/nodes";
import {
  configure,
  ELO,
  json,
  report,
  run,
  start,
  succeed,
} from "../components/features/copies/standbyNodes";
import { cleanUp } from "../components/features/paths/forwarders";
import { processorSeconds } from "./processorTime";

const TEAM = { ratings: 20_000, models: 12, games: 200 };
const IDLE_ROUNDS = 5;
const RATE = `import sqlite3, sys
db = sqlite3.connect(sys.argv[1], isolation_level=None)
db.execute("CREATE TABLE ratings (elo)")
db.execute("WITH RECURSIVE n(i) AS (VALUES (1) UNION ALL SELECT i + 1 FROM n WHERE i < ?) INSERT INTO ratings SELECT randomblob(1000) FROM n", [int(sys.argv[2])])`;

function fill(leader: Node, factor: number, megabytes: number): void {
  python(RATE, leader.path(ELO), String(TEAM.ratings * factor));
  for (let index = 0; index < TEAM.models * factor; index++)
    for (const name of [`models/canonical_${index}.pth`, `data/training/${index}.npz`])
      leader.write(name, Buffer.concat([Buffer.from("data"), randomBytes(megabytes * 1e6)]));
  for (let index = 0; index < TEAM.games * factor; index++)
    leader.write(
      `${RINGRIFT_COPIES.games.into}/gone-${index % 20}/data/selfplay/${index}.db`,
      "games",
    );
}

/** Resolves when the standby has confirmed another copy. */
async function nextCopy(standby: Node): Promise<void> {
  const confirmed = (): string | undefined => {
    try {
      return JSON.stringify(json(standby.path("data/standby/copy.json"))["confirmed"] ?? undefined);
    } catch {
      return undefined;
    }
  };
  for (const before = confirmed(); confirmed() === before;) await sleep(50);
}

async function timed(what: string, work: () => Promise<unknown>): Promise<void> {
  const began = performance.now();
  await work();
  process.stdout.write(`${what}: ${((performance.now() - began) / 1000).toFixed(1)} s\n`);
}

async function measure(factor: number, megabytes: number): Promise<void> {
  const nodes = await startNodes("leader", "s");
  const { leader, s: standby } = nodes.all;
  await leader.hasLed(1);
  fill(leader, factor, megabytes);
  configure(standby, []);
  const copier = standby.start();
  await timed("the first copy", () => nextCopy(standby));

  await nextCopy(standby);
  const pids = [leader.forwarder.pid(), standby.forwarder.pid(), Number(copier.pid)];
  const used = (): number => pids.reduce((sum, pid) => sum + processorSeconds(pid), 0);
  const before = used();
  for (let round = 0; round < IDLE_ROUNDS; round++) await nextCopy(standby);
  const idle = (used() - before) / IDLE_ROUNDS;
  process.stdout.write(`an idle round, processor time of both hosts: ${idle.toFixed(2)} s\n`);

  succeed(standby, ["leader"]);
  nodes.assign("s", 2, ["leader", "s"]);
  await timed("a move, while the old leader works", () =>
    run(join(standby.folder, "copier.py"), "prefetch", "leader"),
  );
  await end(nodes.daemon);
  await timed("a move, while nobody leads", () => start(standby));

  const { outcome, leftBehind } = report(standby);
  const arrived = new Set(standby.files());
  const lacking = leader.files().filter((name) => !arrived.has(name) && !/(-wal|-shm)$/.test(name));
  if (outcome !== "last" || leftBehind || lacking.length > 0)
    throw new Error(`${lacking.length} files have not moved: ${JSON.stringify(report(standby))}`);
}

const [factor = 1, megabytes = 150] = process.argv.slice(2).map(Number);
void measure(factor, megabytes).finally(cleanUp);
