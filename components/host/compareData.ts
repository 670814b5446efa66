/** Finds the drift of what moves games and models: the doubled `ai-service` folder, and transfers. */

import { damaged, differs, type Drift, missing, reported } from "./drift";
import { type Facts } from "./facts";
import { type PreparePresent } from "./spec";

export function compareDoubled({ aiServicePath }: PreparePresent, { doubled }: Facts): Drift[] {
  if (doubled === null) return [];
  const folder = `${aiServicePath}/ai-service`;
  const want = "links to the true folders";
  if (doubled.files === 0) return [damaged({ kind: "other" }, folder, want, "not linked")];
  const files = doubled.files === 1 ? "1 file" : `${doubled.files} files`;
  const data = { kind: "misplaced-data", files: doubled.files } as const;
  return [differs(data, `${folder} (${files} to move)`, want, `${files} that the sync misses`)];
}

export function compareTransfers(spec: PreparePresent, { transfers: found }: Facts): Drift[] {
  const transfers = { kind: "transfers" } as const;
  if (spec.transfers === undefined)
    return found.access === "absent" ? [] : [differs(transfers, "transfers", "off", "on")];
  const want = `other nodes may read ${spec.transfers.folders.join(" and ")}`;
  const is = found.access === "absent" ? "off" : "other folders";
  return [
    ...(found.access === "current" ? [] : [differs(transfers, "transfers", want, is)]),
    ...(found.rsync ? [] : [missing(transfers, "rsync", "installed", "missing")]),
    ...(found.inbox ? [] : [missing(transfers, spec.transfers.inbox, "a folder")]),
    ...(found.guard ? [reported(transfers, found.guard)] : []),
  ];
}
