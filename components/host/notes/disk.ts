import { CAP_PERCENT, CLEAN_UP_DELETES, CLEAN_UP_PERCENT } from "../../ringrift/cleanUp";
import { type Facts } from "../facts";

const FREE_PERCENT = 100 - CAP_PERCENT;

/** Preview, status and the alert DiskNearlyFull warn when less than this share of a disk is free. */
export const DISK_FREE_SHARE = FREE_PERCENT / 100;

export const NO_DATA_GUARD = `the data guard is missing, so at ${CLEAN_UP_PERCENT} % disk the daemon can delete all of ai-service/data`;

/** Warns of nearly full disks. The text has no current figure, so that the note is the same in the next run. */
export function diskWarnings({ disk = [] }: Partial<Pick<Facts, "disk">>): string[] {
  return disk
    .filter(({ freeBytes, totalBytes }) => freeBytes < totalBytes * DISK_FREE_SHARE)
    .map(
      ({ path }) => `the disk of ${path} has less than ${FREE_PERCENT} % free: ${CLEAN_UP_DELETES}`,
    );
}
