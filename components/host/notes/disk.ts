import { type Facts } from "../facts";

/** Preview, status and the alert DiskNearlyFull warn when less than this share of a disk is free. */
export const DISK_FREE_SHARE = 0.1;

/** Warns of nearly full disks. The text has no current figure, so that the note is the same in the next run. */
export function diskWarnings({ disk = [] }: Partial<Pick<Facts, "disk">>): string[] {
  return disk
    .filter(({ freeBytes, totalBytes }) => freeBytes < totalBytes * DISK_FREE_SHARE)
    .map(({ path }) => `the disk of ${path} has less than ${DISK_FREE_SHARE * 100} % free`);
}
