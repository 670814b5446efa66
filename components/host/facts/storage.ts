/** Describes the problems that payload/agent/facts/storage.py finds where a host writes its files. */

import * as z from "zod";
import { list, text } from "../../shared/untrusted";

const storageProblem = z.object({
  /** The mount point, or the target of a link to nothing. */
  mount: text(300),
  cause: z.enum(["read-only", "full", "over-quota", "no-inodes", "hung", "unmounted"]),
  /** Only `storage_paths` or a link points into it. No program works there, so it holds nothing. */
  isArchive: z.literal(true).optional(),
});

export const storageFact = list(storageProblem, 32).optional();

export type StorageProblem = z.infer<typeof storageProblem>;

interface WithStorage {
  readonly storage?: readonly StorageProblem[] | undefined;
}

/** Status, the recap and the alert StorageFails use the same words. */
export const STORAGE_CAUSES: Readonly<Record<StorageProblem["cause"], string>> = {
  "read-only": "is read-only",
  full: "is full",
  "over-quota": "is over its quota",
  "no-inodes": "is out of inodes",
  hung: "is hung or disconnected",
  unmounted: "is not mounted",
};

export function describeStorage({ mount, cause }: StorageProblem): string {
  return `the disk at ${mount} ${STORAGE_CAUSES[cause]}`;
}

/** payload/agent/system/mounts.py reads this file. */
export const HOW_TO_EXEMPT =
  "if that is on purpose, add the path as a line to /etc/ringrift/storage-exempt on the host";

/** Describes a problem with the way to exempt its folder. No host can do without its root disk. */
export function explainStorage(problem: StorageProblem): string {
  return `${describeStorage(problem)}${problem.mount === "/" ? "" : ` (${HOW_TO_EXEMPT})`}`;
}

/** Returns the first problem with this cause outside the archives in words, or undefined if there is none. */
export function findStorageProblem(
  { storage = [] }: WithStorage,
  cause: StorageProblem["cause"],
): string | undefined {
  const problem = storage.find((one) => one.cause === cause && !one.isArchive);
  return problem && describeStorage(problem);
}

/** Returns whether deleting files on a disk that the daemon uses would mend the fault. */
export const lacksSpace = ({ cause, isArchive }: StorageProblem): boolean =>
  !isArchive && ["full", "over-quota", "no-inodes"].includes(cause);
