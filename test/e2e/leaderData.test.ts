/** A live leader's data moves with the lead, in a fleet without a standby. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onLab } from "../onLab";
import { LabFleet } from "./labFleet";
import { copyNodeFolder } from "./nodeFolder";
import { smallLab } from "./smallLab";

jest.setTimeout(1_800_000);

const HOSTS = ["h1", "h2", "h5"];
const RATINGS = "data/elo_progress.db";
const DATABASES = `${RATINGS} data/games/canonical_hex8_2p.db`;
const COLLECTED = "data/collected/vast-1/data/selfplay";

onLab("a move of the leader", () => {
  const folder = mkdtempSync(join(tmpdir(), "leader-data-"));
  let fleet: LabFleet;

  const inCheckout = (host: string, script: string) =>
    fleet.on(host, `cd ${String(fleet.get(["hosts", host, "ringrift_path"]))} && ${script}`);
  const inDatabases = (host: string, statements: string) =>
    inCheckout(
      host,
      `mkdir -p data/games && python3 - ${DATABASES} <<'END'
import sqlite3, sys
for path in sys.argv[1:]:
    db = sqlite3.connect(path, isolation_level=None)
    db.execute("CREATE TABLE IF NOT EXISTS work (what)")
    ${statements}
END`,
    );
  const work = (host: string) =>
    inDatabases(host, `db.execute("INSERT INTO work VALUES ('${host}')")`);
  const workOn = async (host: string) =>
    (await inDatabases(host, 'print(*(row[0] for row in db.execute("SELECT * FROM work")))')).split(
      "\n",
    );
  const choose = async (host: string) =>
    expect((await fleet.command("leader", host, "--write", "--stack", "lab")).code).toBe(0);
  const install = () =>
    fleet.lab.inside("h1", ["sh", "/root/h1-node/install.sh"], { timeout: 900_000 });

  beforeAll(async () => {
    fleet = await LabFleet.up(smallLab(folder, { hosts: HOSTS, voters: HOSTS }));
    await fleet.stopQuickly(HOSTS);
    fleet.configure("p2p:standby", false);
    for (const host of ["h1", "h2"]) await work(host);
    const command = ["sh", "-c", `exec sleep 3600 <${RATINGS}`];
    fleet.configure("p2p:services", { reader: { command, hosts: "h2", startSeconds: 1 } });
    await fleet.mustUp();
  });
  afterAll(async () => {
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true });
  });

  it("waits for a program that has the successor's database open, but not for its service", async () => {
    await inCheckout("h1", `mkdir -p ${COLLECTED} && echo rescued >${COLLECTED}/games.jsonl`);
    const reader = await inCheckout("h2", `{ sleep 3600 <${RATINGS} >/dev/null 2>&1 & echo $!; }`);
    await choose("h2");
    const { stdout } = await fleet.up();
    expect(stdout.replaceAll(/\s+/g, " ")).toContain(
      `is open on h2; end process ${reader} (sleep)`,
    );
    expect((await fleet.leadership(HOSTS)).leaders).toEqual(["h1"]);
    await inCheckout("h2", `kill ${reader}`);
  });

  it("takes the ratings and the games along", async () => {
    await fleet.mustUp();
    expect(await inCheckout("h2", `cat ${COLLECTED}/games.jsonl`)).toBe("rescued");
    expect((await fleet.leadership(HOSTS)).leaders).toEqual(["h2"]);
    expect(await workOn("h2")).toEqual(["h1", "h1"]);
  });

  it("back to a self-managed node waits in its installer until every file has arrived", async () => {
    await work("h2");
    // A file that is open for writing is not sent.
    const writer = await inCheckout(
      "h2",
      "{ sleep 3600 >data/training/open.npz 2>/dev/null </dev/null & echo $!; }",
    );
    await choose("h1");
    fleet.edit(["hosts", "h1", "p2p_managed"], false);
    await fleet.up();
    await copyNodeFolder(fleet, "h1", folder);
    const held = await install();
    expect(held.stderr).toMatch(/open.npz: it is still being written.*\n.*--leave-data/);
    expect(await inCheckout("h1", "grep IS_COORDINATOR /etc/ringrift/node.conf")).toContain(
      "false",
    );

    await inCheckout("h2", `kill ${writer} && rm data/training/open.npz`);
    expect((await install()).stdout).toContain("restored the data of h2 from a last copy");
    expect(await workOn("h1")).toEqual(["h1 h2", "h1 h2"]);
  });
});
