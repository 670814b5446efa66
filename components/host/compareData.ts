/** Finds the drift of what moves games and models: the doubled `ai-service` folder, and transfers. */

import { asDrift } from "./compareParts";
import { type Drift } from "./drift";
import { type Facts } from "./facts";
import { type PreparePresent } from "./spec";

export function compareDoubled({ aiServicePath }: PreparePresent, { doubled }: Facts): Drift[] {
  if (doubled === null) return [];
  const folder = `${aiServicePath}/ai-service`;
  const want = "links to the true folders";
  if (doubled.files === 0) return [{ what: folder, want, is: "not linked" }];
  const files = doubled.files === 1 ? "1 file" : `${doubled.files} files`;
  return [{ what: `${folder} (${files} to move)`, want, is: `${files} that the sync misses` }];
}

export function compareTransfers(spec: PreparePresent, { transfers: found }: Facts): Drift[] {
  if (spec.transfers === undefined)
    return found.access === "absent" ? [] : [{ what: "transfers", want: "off", is: "on" }];
  const access = {
    what: "transfers",
    want: `other nodes may read ${spec.transfers.folders.join(" and ")}`,
    is: found.access === "absent" ? "off" : "other folders",
  };
  return [
    ...(found.access === "current" ? [] : [access]),
    ...(found.rsync ? [] : [{ what: "rsync", want: "installed", is: "missing" }]),
    ...(found.inbox ? [] : [{ what: spec.transfers.inbox, want: "a folder", is: "absent" }]),
    ...(found.guard ? [asDrift(found.guard)] : []),
  ];
}
