/** `npm run test:all` runs a seeded sample of the long lists; `npm run test:soak` runs all of them. */

import { isSoak } from "../e2e/soak";
import { randomNumbers } from "./random";

export const seed = Number(process.env["CONFORMANCE_SEED"] ?? Date.now() % 1_000_000);

/** @returns `count` items in their original order, or all in the soak */
export function sample<T>(items: readonly T[], count: number): T[] {
  const chosen = [...items];
  if (isSoak) return chosen;
  const random = randomNumbers(seed);
  while (chosen.length > count) chosen.splice(Math.floor(random() * chosen.length), 1);
  return chosen;
}
