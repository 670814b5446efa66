import timings from "../timings.json";

/** This is assumed for a long test file that has no record. */
const USUAL_SECONDS = 200;

/** Returns how long a long test file is expected to take beside others. */
export const secondsOf = (file: string): number =>
  (timings as Record<string, number>)[file] ?? USUAL_SECONDS;
