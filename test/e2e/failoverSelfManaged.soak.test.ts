import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "../../lab/fleet/until";
import { onLab } from "../onLab";
import { FailoverLab, VOTERS } from "./failoverLab";
import { copyNodeFolder } from "./nodeFolder";

jest.setTimeout(900_000);

const MINUTES = 60_000;

onLab(`the standby of a self-managed leader`, () => {
  it("keeps its ratings, and takes over when it is destroyed", async () => {
    const folder = mkdtempSync(join(tmpdir(), "failover-"));
    const lab = await FailoverLab.up(folder);
    try {
      lab.fleet.edit(["hosts", "h1", "p2p_managed"], false);
      await lab.fleet.mustUp();
      await copyNodeFolder(lab.fleet, "h1", folder);
      await lab.inside("h1", "sh /root/h1-node/install.sh");
      expect(await lab.fleet.leadership(VOTERS)).toEqual({ leaders: ["h1"], granted: true });
      await lab.rate("h1", "first");
      expect(await lab.pass()).toMatchObject({ outcome: "done", movedLeader: null });
      await lab.destroy("h1");

      const timer = async () => (await lab.pass())?.movedLeader ?? null;
      expect(await until(timer, 5 * MINUTES, 10_000)).toEqual({ from: "h1", to: "h2" });
      expect(await lab.leadership()).toMatchObject({ planned: "h2", leaders: ["h2"] });
      expect(await lab.ratings("h2")).toEqual(["first"]);
      await until(async () => (await lab.loops()).length > 0, 2 * MINUTES, 1000);
      expect(await lab.loops()).toEqual(["h2"]);
    } finally {
      await lab.fleet.lab.down();
      rmSync(folder, { recursive: true });
    }
  });
});
