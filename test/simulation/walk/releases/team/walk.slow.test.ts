/** The team's commands lead every host to the one release that is wanted. CONTRIBUTING.md says how to repeat a walk. */

import { expectSoundSequence, expectSoundWalk } from "./walk";

const { WALK, SEED = 1, CASES = process.env["SEED"] ? 1 : 8 } = process.env;
const seeds = Array.from({ length: Number(CASES) }, (_, index) => Number(SEED) + index);

if (WALK)
  it.each(WALK.split("\n"))("repeats %s", async (one) => void (await expectSoundSequence(one)));
else it.each(seeds)("finds no fault from the seed %d", expectSoundWalk);
