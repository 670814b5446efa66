/** Every fault of the lab on every kind of host: preview, status and the metrics agree, during the fault and after it. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onLab } from "../onLab";
import { type LabFleet } from "./labFleet";
import { monitoringLab } from "./monitoringLab";
import { breakHosts, expectVerdicts, faultsFor, KINDS, type Round } from "./verdicts";

const MONITOR = "h1";

jest.setTimeout(1_800_000);

onLab("preview, status and the metrics", () => {
  let folder: string;
  let fleet: LabFleet;
  const hosts = Object.keys(KINDS);

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), "matrix-lab-"));
    fleet = await monitoringLab(folder, [], [MONITOR, ...hosts]);
    await fleet.mustUp();
    await fleet.stopQuickly(hosts);
  });

  afterAll(async () => {
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true, force: true });
  });

  const agreeOn = async (round: Round): Promise<void> => {
    await breakHosts(fleet, round);
    try {
      await expectVerdicts(fleet, MONITOR, round);
    } finally {
      for (const host of hosts) await fleet.lab.heal(host);
    }
  };

  it.each(faultsFor("ubuntu"))("agree on %s", async (fault) => {
    const cells = Object.entries(KINDS).filter(([, user]) => faultsFor(user).includes(fault));
    await agreeOn(Object.fromEntries(cells.map(([host]) => [host, fault])));
  });

  it("agree that all are healthy again", async () => {
    await agreeOn(Object.fromEntries(hosts.map((host) => [host, null])));
  });
});
