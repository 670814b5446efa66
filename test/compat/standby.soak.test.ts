/** The last release's own code deploys a fleet with a standby, and today's code upgrades it on disks that are 80 % full. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { machineFacts, whyNoLab } from "../../lab/fleet/machineCheck";
import { linkProgram, programCommands } from "../../lab/fleet/program";
import { run } from "../../lab/fleet/run";
import { until } from "../../lab/fleet/until";
import { LabFleet } from "../e2e/labFleet";
import { smallLab } from "../e2e/smallLab";
import { hasReleased } from "../e2e/teamProject";
import { unpackCommit } from "../history";
import { describeUnless } from "../skip";
import { recordOf, versions } from "./releases";

const VERSION = versions().at(-1) ?? "";
const HOSTS = ["h1", "h2", "h3"];
const MODEL = "models/canonical_hex8_2p.pth";
const RATE = `python3 -c 'import sqlite3; sqlite3.connect("data/unified_elo.db").executescript("CREATE TABLE ratings AS SELECT 1")'`;
const FILL = `fallocate -l $(df -B1 --output=size,used . | awk 'NR == 2 { printf "%.0f", $1 * 0.8 - $2 }') filler`;
const write = (path: string): string => `head -c 200000 /dev/urandom > new; mv new ${path}`;

const why = whyNoLab(machineFacts()) ?? (!hasReleased() && "needs the released commit");

describeUnless(why)(`a fleet of ${VERSION} with a standby`, () => {
  let folder: string;
  let fleet: LabFleet;

  const on = (host: string, command: string) =>
    fleet.on(host, `set -e; cd ${String(fleet.get(["hosts", host, "ringrift_path"]))}; ${command}`);
  /** Returns a line with checksum and path for each file of the team that the standby has. */
  const stored = () =>
    on(
      "h2",
      "find data/standby -type f -regex '.*[.]\\(pth\\|npz\\|db\\)' -exec sha256sum {} + || true",
    );

  async function waitForCopies(...paths: RegExp[]): Promise<void> {
    await until(
      () => stored().then((text) => paths.every((path) => path.test(text))),
      300_000,
      3_000,
    );
    for (const path of paths) expect(await stored()).toMatch(path);
  }

  async function upWithRelease(): Promise<void> {
    const source = join(folder, "release");
    await unpackCommit(recordOf(VERSION)!.commit, source);
    const { argv, env, cwd } = programCommands(fleet.lab, ["up", "--yes", "--skip-preview"]).at(
      -1,
    )!;
    linkProgram(source, cwd);
    const { code, stdout, stderr } = await run(argv, { env, cwd });
    expect([code, stdout + stderr]).toEqual([0, expect.stringContaining(`p2p-fleet ${VERSION}`)]);
  }

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), "upgrade-"));
    fleet = await LabFleet.up(smallLab(folder, { hosts: HOSTS, voters: HOSTS }));
    await fleet.pulumi("config");
    // The release has other defaults for these two.
    fleet.configure("p2p:ringrift", { loop: false });
    fleet.configure("p2p:paths", { enabled: true });
    fleet.configure("p2p:standby", { host: "h2", interval: 5 });
    const files = [MODEL, "data/training/hex8_2p.npz", "data/training/hex8_3p.npz"];
    await on("h1", ["mkdir -p models data/training", RATE, ...files.map(write)].join("; "));
    await upWithRelease();
    await waitForCopies(/latest\/models/, /2p\.npz/, /3p\.npz/, /unified_elo/);
    await on("h1", `${write(MODEL)}; rm data/training/hex8_3p.npz`);
    await waitForCopies(/previous\/models/, /deleted\/.*3p\.npz/);
    for (const host of HOSTS) await on(host, FILL);
  });
  afterAll(async () => {
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true });
  });

  it("restarts no daemon, keeps every file, and goes on copying", async () => {
    const [starts, files] = [await fleet.startTimes(HOSTS), await stored()];
    expect(Object.values(starts)).not.toContain(null);
    expect(await fleet.mustUp()).toMatch(/changed +\d/);
    await on("h1", write("models/canonical_hex8_4p.pth"));
    await waitForCopies(/latest\/.*4p\.pth/);
    expect((await stored()).split("\n")).toEqual(expect.arrayContaining(files.split("\n")));
    expect(await fleet.startTimes(HOSTS)).toEqual(starts);
  });
});
