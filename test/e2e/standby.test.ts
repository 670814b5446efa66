/** Moves with a standby, on systemd (h1, h2) and on our own supervisord (c2). */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "../../lab/fleet/until";
import { onLab } from "../onLab";
import { switchLeaderOff } from "./deadLeader";
import { LabFleet } from "./labFleet";
import { smallLab } from "./smallLab";

jest.setTimeout(1_800_000);

const HOSTS = ["h1", "h2", "c2"];

/** A service of the leader that notes how many ratings it finds, and adds one when it is stopped. */
const LOOP = `import signal, sqlite3, sys, time
db = sqlite3.connect("data/unified_elo.db", isolation_level=None)
db.executescript("PRAGMA journal_mode=WAL; CREATE TABLE IF NOT EXISTS ratings (elo)")
open("starts", "a").write("%d " % db.execute("SELECT count(*) FROM ratings").fetchone())
signal.signal(signal.SIGTERM, lambda *_: db.execute("INSERT INTO ratings VALUES (1)") and sys.exit())
time.sleep(1e6)`;

const oneLine = (text: string) => text.replace(/[\s│]+/g, " ");

onLab("the standby", () => {
  const folder = mkdtempSync(join(tmpdir(), "standby-"));
  let fleet: LabFleet;

  const command = (...args: string[]) => fleet.command(...args, "--stack", "lab");
  const checkout = (host: string) => String(fleet.get(["hosts", host, "ringrift_path"]));
  const starts = (host: string) => fleet.on(host, `xargs < ${checkout(host)}/starts`);
  const statusSays = (text: string) =>
    until(async () => oneLine((await command("status")).stdout).includes(text), 240_000, 3_000);

  beforeAll(async () => {
    fleet = await LabFleet.up(smallLab(folder, { hosts: HOSTS, voters: HOSTS }));
    await fleet.stopQuickly(HOSTS);
    for (const host of HOSTS)
      await fleet.on(host, `cat > ${checkout(host)}/rate.py <<'END'\n${LOOP}\nEND`);
    fleet.edit(["hosts", "c2", "p2p_public_host"], fleet.lab.machine("c2").address);
    fleet.edit(["hosts", "c2", "p2p_public_port"], 8779);
    fleet.configure("p2p:standby", { host: "c2", interval: 5 });
    const rate = { command: "python rate.py", hosts: "leader", startSeconds: 1 };
    fleet.configure("p2p:services", { rate });
    await fleet.mustUp();
  });
  afterAll(async () => {
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true });
  });

  it("takes over with the rating that the old leader's service wrote last", async () => {
    expect(await statusSays("standby c2: its copy of h1's data is")).toBe(true);
    const edit = await command("leader", "c2", "--write");
    expect(edit.stderr).toContain("c2 is the standby, and its copy of h1's data is");
    expect(oneLine(await fleet.mustUp())).toContain("restored the data of h1 from a last copy");
    expect(await starts("c2")).toBe("1");
  });

  it("says that the data stays behind on a dead leader", async () => {
    await switchLeaderOff(fleet, "c2");
    expect((await command("leader", "h1", "--write")).code).toBe(0);
    const { stdout, stderr } = await fleet.up();
    expect(oneLine(stdout + stderr)).toContain("h1 leads without the old leader's latest data");
    expect(await starts("h1")).toBe("0 1");
  });

  it("runs no service of the leader after its reboot, and is the standby again", async () => {
    await fleet.lab.heal("c2");
    // A chosen standby has stood in while c2 was off.
    expect((await fleet.leadership(HOSTS)).leaders).toEqual(["h1"]);
    await fleet.mustUp();
    expect(await statusSays("standby c2: its copy of h1's data is")).toBe(true);
    const copy = `${checkout("c2")}/data/standby/copy.json`;
    const isCurrent = async () => (await fleet.on("c2", `cat ${copy}`)).includes('"term": 3');
    expect(await until(isCurrent, 240_000, 3_000)).toBe(true);
    expect(await starts("c2")).toBe("1");
  });
});
