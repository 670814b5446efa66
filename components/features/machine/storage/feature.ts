/** Tells each host its `storage_paths`, so that the probe and the exporter can name a volume that is missing. */

import { storagePathsOf } from "../../../../hosts/storagePaths";
import { type Feature, type FeatureRun } from "../../../fleet/run/hooks";
import { EMPTY_PART, plain } from "../../../host/hostPart";
import { BASE } from "../../../host/names";

/** payload/agent/facts/archives.py reads this file. */
const STORAGE_PATHS = `${BASE}/storage-paths`;

export const storageFeature: Feature = ({ text }): Promise<FeatureRun> =>
  Promise.resolve({
    part(host) {
      const lines = Object.values(storagePathsOf(text, host)).map((path) => `${path}\n`);
      // A Mac also gets an empty list, since it has no fstab that would show that a volume is gone for good.
      if (lines.length === 0 && host.supervisor !== "launchd") return undefined;
      return { ...EMPTY_PART, files: [plain(STORAGE_PATHS, lines.join(""), "root")] };
    },
  });
