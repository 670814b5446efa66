/**
 * A host's `storage_paths` may put its data outside the folders that copies read. This warns of such folders. Pure.
 * Example: the leader keeps its models in `/mnt/big/models`, which the standby never sees. With a named standby the run
 * is yellow, because a failover would lose them.
 * Rules: components/features/copies/README.md
 */

import { posix } from "node:path";
import { type DeployHostPlan, type FleetPlan } from "../../../hosts/plan/types";
import { storagePathsOf } from "../../../hosts/storagePaths";
import { condition } from "../../fleet/conditions/catalogue";
import { type Notice, notice, withAdvice } from "../../fleet/conditions/notice";
import { byHand } from "../../fleet/conditions/step";
import { type Standby } from "../../fleet/settings/features/standby";
import { type FleetSettings } from "../../fleet/settings/fleetSettings";
import { STANDBY_FILES } from "../../ringrift/copies";

const FOLDER_NOT_COPIED = condition({
  code: "folder-not-copied",
  light: "yellow",
  text: "No copy covers a folder of the leader's storage_paths.",
  remedy: "list an archive in p2p:standby.archives, and link a working folder into the checkout",
});

const ARCHIVES = "If they are archives, list them or their volume in p2p:standby.archives";
const REMEDY =
  "Copies read only below ai-service. If the programs work in such a folder, make data/games, data/training or models there a link to the folder, and name the link in storage_paths; back up other folders yourself";

/** Returns the kinds and paths of a host's `storage_paths` that no copy reads. */
export function uncoveredFolders(
  inventory: string,
  host: DeployHostPlan,
  { copies, standby }: Pick<FleetSettings, "copies" | "standby">,
): [string, string][] {
  const leads = host.coordinator;
  const ofStandby =
    standby && leads ? [...STANDBY_FILES.files, ...(standby.games ? STANDBY_FILES.games : [])] : [];
  const rules = Object.values(copies).filter(({ from }) => (from === "leader") === leads);
  const patterns = [...rules.flatMap(({ files }) => files), ...ofStandby];
  return Object.entries(storagePathsOf(inventory, host)).filter(
    ([kind, path]) =>
      kind !== "logs" &&
      !standby?.archives?.some((archive) => `${path}/`.startsWith(posix.join(archive, "/"))) &&
      !patterns.some((pattern) => reaches(`${host.aiServicePath}/${pattern}`, path)),
  );
}

/** Returns a notice for each such host. It is yellow if a named standby is meant to have these files. */
export function uncoveredStorage(
  inventory: string,
  plan: Pick<FleetPlan, "hosts">,
  settings: Pick<FleetSettings, "copies"> & { readonly standby: Standby | null },
): Notice[] {
  const { standby } = settings;
  return [...plan.hosts.values()].flatMap((host): Notice[] => {
    if (host.action !== "deploy") return [];
    const uncovered = uncoveredFolders(inventory, host, settings);
    if (uncovered.length === 0) return [];
    const isMissed =
      host.coordinator && uncovered.some(([kind]) => kindsOf(standby).includes(kind));
    const folders = uncovered.map(([kind, path]) => `${kind} (${path})`).join(", ");
    const ifArchive = standby ? `${ARCHIVES}. ` : "";
    const reason = `no copy covers these storage_paths of ${host.name}: ${folders}`;
    const advice = `${ifArchive}${REMEDY}`;
    if (!isMissed) return [notice(FOLDER_NOT_COPIED, `${reason}. ${advice}`, "green")];
    return [withAdvice(notice(FOLDER_NOT_COPIED, reason), `. ${advice}`, byHand(advice))];
  });
}

/** Returns the keys of `storage_paths` whose data a named standby is meant to have. */
function kindsOf(standby: Standby | null): string[] {
  return standby?.isChosen === false
    ? ["models", "training_data", "npz", ...(standby.games ? ["games", "databases"] : [])]
    : [];
}

/** Returns whether a pattern takes files from the folder. */
function reaches(pattern: string, folder: string): boolean {
  const [top = "", rest] = pattern.split("**");
  return rest === undefined ? posix.dirname(pattern) === folder : `${folder}/`.startsWith(top);
}
