/** Runs with a bad version of ours, on a Mac that leads, a systemd machine and both kinds of container. */

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Mistake, MISTAKES, OF_SYSTEMD_AND_LAUNCHD } from "../components/host/mistakes";
import { eventually } from "../eventually";
import { onLab } from "../onLab";
import { LabFleet } from "./labFleet";
import { smallLab } from "./smallLab";

jest.setTimeout(900_000);

const HOSTS = ["h1", "h2", "c1", "c2"];
const JOBS_OF_MAC = "launchctl list | awk '/p2p-(node|forwarder)/ { print $1 }'";
const PROGRAMS = "^[^ ]*python (scripts/p2p_orchestrator|-IB [^ ]*/forwarder).py";

onLab("a run with another version", () => {
  let fleet: LabFleet;
  let folder: string;

  /** Makes the program read the package's files with these edits. */
  function ship(...edits: readonly Omit<Mistake, "named">[]): void {
    const hook = `const fs = require("node:fs"), read = fs.readFileSync;
fs.readFileSync = (path, ...rest) => ${JSON.stringify(edits)}
  .filter(({ file }) => String(path).endsWith(file))
  .reduce((text, { from, to }) => text.replace(from, to), read(path, ...rest));`;
    writeFileSync(join(folder, "edit.js"), hook);
    fleet.environment["NODE_OPTIONS"] = `--require ${join(folder, "edit.js")}`;
  }

  async function restart(host: string): Promise<void> {
    const succeeds = async (script: string) =>
      (await fleet.lab.inside(host, ["sh", "-c", script])).code === 0;
    const pids = host === "h1" ? JOBS_OF_MAC : `pgrep -f '${PROGRAMS}'`;
    expect(await succeeds(`kill -KILL $(${pids})`)).toBe(true);
    const ask = "curl -sf 127.0.0.1:8770/health && curl -sf 127.0.0.1:8778/ready";
    await eventually(async () => (await succeeds(ask)) || undefined, 300);
  }

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), "bad-version-"));
    fleet = await LabFleet.up(smallLab(folder, { hosts: HOSTS, voters: ["h1"], mac: "h1" }));
    for (const host of HOSTS)
      fleet.edit(["hosts", host, "p2p_public_host"], fleet.get(["hosts", host, "ssh_host"]));
    for (const host of ["c1", "c2"]) fleet.edit(["hosts", host, "p2p_public_port"], 8779);
    fleet.environment["P2P_ALLOW_QUORUM_LOSS"] = "true";
    await fleet.mustUp();
  });
  afterAll(async () => {
    await fleet?.lab.down();
    rmSync(folder, { recursive: true, force: true });
  });

  it.each(Object.entries({ ...MISTAKES, ...OF_SYSTEMD_AND_LAUNCHD }))(
    "is red if the %s is broken, and every host still starts",
    async (_, mistake) => {
      const before = await fleet.startTimes(HOSTS);
      ship(mistake);
      const { code, stdout } = await fleet.up();
      const recap = stdout.slice(stdout.indexOf("Fleet: red")).replace(/\s+/g, " ");
      expect([code === 0, recap]).toEqual([false, expect.stringContaining(mistake.named)]);
      expect(await fleet.startTimes(HOSTS)).toEqual(before);
      await Promise.all(HOSTS.map(restart));
    },
  );

  it("installs sound files, and restarts no daemon", async () => {
    const before = await fleet.startTimes(HOSTS);
    const comment = (from: string) => (file: string) => ({ file, from, to: `${from} (new)` });
    ship(
      ...["descent.py", "leader_start.py", "_guard_hook.py", "forwarder/main.py"].map(
        comment('"""'),
      ),
      ...["py", "service", "conf", "plist"].map((end) => comment("edits are")(`support.${end}`)),
    );
    await fleet.mustUp();
    expect(await fleet.startTimes(HOSTS)).toEqual(before);
    await Promise.all(HOSTS.map(restart));
  });
});
