/**
 * A daemon reads the leader's name only at its start, so a move of the leader would restart all of them. This decides
 * which workers are spared that restart, because copies bring them their training files. Pure.
 * Example: a rule of `p2p:copies` sends `data/training/*.npz` to the trainers. The lead moves, and gpu-1 goes on
 * training. Without that rule, its daemon restarts.
 * Rules: components/fleet/leader/README.md
 */

import { type DeployHostPlan } from "../../../hosts/plan/types";
import { matchesLimit } from "../common/limit";
import { type CopyRule, type CopyRules } from "../settings/features/copies";
import { carriesTransfers } from "../settings/transfersMode";

type Settings = Parameters<typeof carriesTransfers>[0] & { readonly copies: CopyRules };

/** Matches the patterns that can match data/training/NAME.npz. */
const TRAINING_FILES = /^data\/(\*\*|(training|\*|\*\*)\/(\*\*\/)?[^/]*(\*|\.npz))$/;

function trainingRules(settings: Settings): CopyRule[] {
  if (!carriesTransfers(settings)) return [];
  return Object.values(settings.copies).filter(
    ({ from, files }) => from === "leader" && files.some((one) => TRAINING_FILES.test(one)),
  );
}

/** Returns whether copies bring training files, so that a move need not restart every daemon. */
export function sparesWorkers(settings: Settings): boolean {
  return trainingRules(settings).length > 0;
}

/**
 * Returns whether a move leaves this daemon running. A worker needs the leader's name only to fetch training files that
 * no copy has brought.
 */
export function isSpared(
  { name, coordinator, trains }: Pick<DeployHostPlan, "name" | "coordinator" | "trains">,
  settings: Settings,
): boolean {
  const includesHost = (word: string): boolean =>
    word === "workers" || word === "trainers" || matchesLimit(name, [word]);
  return !coordinator && trainingRules(settings).some(({ to }) => !trains || to.some(includesHost));
}
