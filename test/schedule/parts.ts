/** Prints `PART MINUTES FILE` for each long file of `npm run test:all`, or of the soak, as the argument says. */

import { readdirSync } from "node:fs";
import { join } from "node:path";
import { secondsOf, tierOf } from "./durations";

interface Suite {
  readonly tiers: readonly string[];
  readonly firstPart: number;
  /** test/test.sh runs this many files at once. */
  readonly workers: number;
  readonly minutes: number;
}

/** Part 1 is `npm test` and the checks. A part has to end in 30 minutes, also on a machine that is half as fast. */
const ALL: Suite = { tiers: ["slow", "e2e"], firstPart: 2, workers: 4, minutes: 12 };
const SOAK: Suite = { tiers: ["soak"], firstPart: 1, workers: 3, minutes: 50 };

/** Puts each file, the longest first, into the part that is shortest so far. */
function printParts({ tiers, firstPart, workers, minutes }: Suite): void {
  const files = readdirSync(join(__dirname, ".."), { recursive: true, encoding: "utf8" })
    .map((name) => `test/${name}`)
    .filter((file) => tiers.includes(tierOf(file)))
    .sort((a, b) => secondsOf(b) - secondsOf(a) || a.localeCompare(b, "en"));
  const total = files.reduce((sum, file) => sum + secondsOf(file), 0);
  const used = Array<number>(Math.ceil(total / (workers * minutes * 60))).fill(0);
  for (const file of files) {
    const least = Math.min(...used);
    const part = used.indexOf(least);
    used[part] = least + secondsOf(file);
    console.log(`${firstPart + part} ${Math.round(secondsOf(file) / 60)} ${file}`);
  }
}

printParts(process.argv[2] === "soak" ? SOAK : ALL);
