/** A lab whose leader h1 and containers c1 and c2 are behind three routers. Only the server h2 has a public address. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseDocument } from "yaml";
import { checksum, inCheckout } from "../../lab/fleet/onHosts";
import { type LabOptions } from "../../lab/fleet/options";
import { findRoles, queueJob } from "../../lab/fleet/training";
import { until } from "../../lab/fleet/until";
import { LabFleet } from "./labFleet";
import { preferLab } from "./preferLab";
import { smallLab } from "./smallLab";

export const HOSTS = ["h1", "h2", "c1", "c2"];
const PROMOTED = "models/canonical_square8_2p.pth";

export async function natLab(voters: string[], options: LabOptions = {}): Promise<LabFleet> {
  const folder = mkdtempSync(join(tmpdir(), "nat-"));
  const files = smallLab(folder, { hosts: HOSTS, voters, nat: ["h1", "c1", "c2"] });
  const inventory = parseDocument(readFileSync(files.inventory, "utf8"));
  // The relay's forwarder must also guard its port if it does not run as root.
  inventory.setIn(["hosts", "h2", "ssh_user"], "ubuntu");
  inventory.set("preferred_leader", "h1");
  writeFileSync(files.inventory, String(inventory));
  const fleet = await LabFleet.up({ ...files, ...options, relay: true, round: true });
  rmSync(folder, { recursive: true });
  preferLab(fleet.lab.id);
  return fleet;
}

/** Asks c1 for a game, and expects a new game at the leader and then a new promoted model on every host. */
export async function expectRound({ lab }: LabFleet): Promise<void> {
  const roles = await findRoles(lab, "c1");
  const games = () => inCheckout(lab, roles.leader, "find data -name games.db | xargs -r cksum");
  const models = () => Promise.all(lab.machines.map((one) => checksum(lab, one, PROMOTED)));
  const [gamesBefore, [modelBefore]] = [await games(), await models()];
  await queueJob(lab, roles, "selfplay");
  const look = async () => {
    const sums = new Set(await models());
    return {
      game: (await games()) !== gamesBefore,
      model: sums.size === 1 && !sums.has(modelBefore ?? null),
    };
  };
  await until(async () => Object.values(await look()).every(Boolean), 400_000, 2_000);
  expect(await look()).toEqual({ game: true, model: true });
}
