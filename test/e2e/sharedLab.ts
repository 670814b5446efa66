/** One lab and stack for several groups of tests, which then need no boot and no first run of their own. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type LabOptions } from "../../lab/fleet/options";
import { onLab } from "../onLab";
import { LabFleet } from "./labFleet";
import { type SmallLab, smallLab } from "./smallLab";

/** The running lab; it can be called from hooks and tests only. */
export type SharedLab = () => LabFleet;

/**
 * Boots a lab before the tests that `define` adds, and ends it after them. They run in order, and each group finds the
 * fleet as the one before left it. Where no lab can run, they are skipped with the reason.
 */
export function withSharedLab(
  title: string,
  { paths, ...lab }: SmallLab & Pick<LabOptions, "paths">,
  define: (lab: SharedLab) => void,
): void {
  onLab(title, () => {
    let folder: string;
    let fleet: LabFleet;
    beforeAll(async () => {
      folder = mkdtempSync(join(tmpdir(), "shared-lab-"));
      fleet = await LabFleet.up({ ...smallLab(folder, lab), paths });
      await fleet.stopQuickly(lab.hosts);
    });
    afterAll(async () => {
      await (fleet as LabFleet | undefined)?.lab.down();
      rmSync(folder, { recursive: true });
    });
    define(() => fleet);
  });
}
