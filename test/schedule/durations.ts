import tiers from "../tiers.json";
import timings from "../timings.json";

/** These seconds are assumed for a file without a record. A quick file gets a record only if it takes longer. */
const USUAL_SECONDS = { quick: 5, long: 200 };
/** A machine may be twice as slow as the recorded one, and twice as busy. */
const LIMIT_FACTOR = 4;
/** With cold caches, even a short file may first have to download or build its tools. */
const COLD_CACHE_SECONDS = 900;

/** Returns the first tier whose pattern matches a path from the project's root. */
export const tierOf = (file: string): string =>
  Object.entries(tiers).find(([, pattern]) => new RegExp(pattern).test(`/${file}`))?.[0] ?? "";

/** Returns how long a test file is expected to take beside others. */
export const secondsOf = (file: string): number =>
  (timings as Record<string, number>)[file] ??
  USUAL_SECONDS[tierOf(file) === "unit" ? "quick" : "long"];

/** Returns the seconds after which CI ends a test file. */
export const limitOf = (file: string): number =>
  LIMIT_FACTOR * secondsOf(file) + COLD_CACHE_SECONDS;
