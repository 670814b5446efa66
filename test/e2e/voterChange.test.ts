import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { machineFacts, whyNoLab } from "../../lab/fleet/machineCheck";
import { LabFleet } from "./labFleet";
import { smallLab } from "./smallLab";

const why = whyNoLab(machineFacts());
const onLab = why === null ? describe : describe.skip;
const title = why === null ? "a change of voters" : `a change of voters (skipped here: ${why})`;

const HOSTS = ["h1", "h2", "h4"];

onLab(title, () => {
  const folder = mkdtempSync(join(tmpdir(), "voter-change-"));
  let fleet: LabFleet;

  beforeAll(async () => {
    fleet = await LabFleet.up(smallLab(folder, { hosts: HOSTS, voters: ["h1", "h2"] }));
    await fleet.stopQuickly(HOSTS);
    await fleet.mustUp();
  });

  afterAll(async () => {
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true });
  });

  const missedLeases = (): Promise<string> =>
    fleet.on("h1", "journalctl -u ringrift-p2p-node | grep -c 'lease quorum not reached' || true");

  it("is held where it would cost the majority, and the steps that it shows keep it", async () => {
    expect(await fleet.leadership(HOSTS)).toEqual({ leaders: ["h1"], granted: true });
    const [missed, started] = [await missedLeases(), await fleet.startTimes(HOSTS)];
    fleet.edit(["p2p_voters"], ["h1", "h4"]);
    const printed = await fleet.mustUp();
    expect(printed).toContain("Fleet: yellow (the change of voters is held");
    expect(await fleet.startTimes(HOSTS)).toEqual(started);
    expect(await fleet.outputs()).toMatchObject({ voters: ["h1", "h2"] });

    const lines = printed.matchAll(/\d\. p2p_voters: \[(.*)\]/g);
    const steps = [...new Set([...lines].map(([, names = ""]) => names))];
    expect(steps).toEqual(["h1, h2, h4", "h1, h4"]);
    for (const voters of steps.map((names) => names.split(", "))) {
      fleet.edit(["p2p_voters"], voters);
      expect(await fleet.mustUp()).toContain("Fleet: green");
      expect(await fleet.outputs()).toMatchObject({ voters });
    }
    expect(await fleet.leadership(HOSTS)).toEqual({ leaders: ["h1"], granted: true });
    expect(await missedLeases()).toBe(missed);
  });
});
