/** The leader of a stack without any setting is destroyed, and the operator takes the steps on the screen. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "../../lab/fleet/until";
import { onLab } from "../onLab";
import { LabFleet } from "./labFleet";
import { smallLab } from "./smallLab";

jest.setTimeout(1_800_000);

const HOSTS = ["h1", "h2", "h5"];
const RATINGS = "data/elo_progress.db";
const oneLine = (text: string) => text.replace(/[\s│]+/g, " ");

onLab("a fleet that names no standby", () => {
  const folder = mkdtempSync(join(tmpdir(), "chosen-standby-"));
  let fleet: LabFleet;

  const python = (host: string, code: string) =>
    fleet.on(
      host,
      `cd ${String(fleet.get(["hosts", host, "ringrift_path"]))} && python3 - <<'END'\nimport os, sqlite3\n${code}\nEND`,
    );
  const ratingsOn = (host: string, path: string) =>
    python(
      host,
      `print(*sqlite3.connect("file:${path}?mode=ro", uri=True).execute("SELECT count(*) FROM ratings").fetchone())`,
    ).catch(() => "none");
  const hasCopy = (host: string) =>
    until(
      async () => (await ratingsOn(host, `data/standby/latest/${RATINGS}`)) === "500",
      240_000,
      2_000,
    );
  async function screenOf(...words: string[]): Promise<string> {
    const { stdout, stderr } = await fleet.command(...words, "--stack", "lab");
    return oneLine(stdout + stderr);
  }
  const statusSays = (text: string) =>
    until(async () => (await screenOf("status")).includes(text), 240_000, 5_000);

  beforeAll(async () => {
    fleet = await LabFleet.up(smallLab(folder, { hosts: HOSTS, voters: HOSTS }));
    await fleet.stopQuickly(HOSTS);
    fleet.configure("p2p:rollout", undefined);
    await python(
      "h1",
      `os.makedirs("data", exist_ok=True)
sqlite3.connect("${RATINGS}").executescript("BEGIN; CREATE TABLE ratings (elo);" + "INSERT INTO ratings VALUES (1500);" * 500 + "COMMIT")`,
    );
  });
  afterAll(async () => {
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true });
  });

  it("gets one with its first run", async () => {
    expect(oneLine((await fleet.pulumi("preview")).stdout)).toMatch(
      /h2 becomes the standby; its first copy of the leader's data has [\d.]+ KiB/,
    );
    expect(await screenOf("up", "--yes")).toContain("Fleet: green");
    expect(await hasCopy("h2")).toBe(true);
    expect(await statusSays("standby h2: its copy of h1's data is")).toBe(true);
  });

  it("has the ratings on the successor and on the third voter after the leader is destroyed", async () => {
    await fleet.lab.recreate("h1");
    await fleet.lab.break("h1", "off");
    expect(await statusSays("h2 --write")).toBe(true);
    expect(await screenOf("leader", "h2", "--write")).toContain("h2 is the standby, and its copy");
    expect(await screenOf("up", "--yes")).toMatch(
      /Next:.*copy the new leader's data: npx fleet up/,
    );
    expect(await ratingsOn("h2", RATINGS)).toBe("500");
    await screenOf("up", "--yes");
    expect(await hasCopy("h5")).toBe(true);
    expect(await statusSays("standby h5: its copy of h2's data is")).toBe(true);
  });
});
