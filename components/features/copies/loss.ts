/**
 * The leader's ratings or data folder may vanish, for example with a replaced disk. This collects what the leader and
 * its standby report about such a loss. Pure.
 * Example: hub-1's data has another ID than its copy. Only the standby notices, and its report is returned.
 * Rules: components/features/copies/README.md
 */

import { type Facts } from "../../host/facts";
import { standbyCopyOf } from "./standbyCopy";

export const LOSS_REMEDY =
  "bring the data back, or make the standby the leader; fleet leader --accept-loss goes on without it (docs/operate/standby.md#a-leader-that-has-lost-its-data)";

/**
 * Returns undefined without a loss. The leader detects missing files and emptied ratings; the standby also detects replaced data, and reports for a self-managed leader.
 * @param leader undefined if it is not known who leads
 */
export function describeLoss(
  facts: ReadonlyMap<string, Facts | undefined>,
  leader: string | undefined,
): string | undefined {
  const reasons = [...facts].flatMap(([host, found]) => {
    const own = leader === undefined || host === leader ? found?.transfers.loss : undefined;
    const noticed = host === leader ? undefined : standbyCopyOf(found)?.loss;
    return [own ?? [], noticed ?? []].flat();
  });
  if (reasons.length === 0) return undefined;
  const who = leader === undefined ? "the leader" : `the leader ${leader}`;
  return `${who} has lost data, and gives out no copies: ${[...new Set(reasons)].join("; ")}`;
}
