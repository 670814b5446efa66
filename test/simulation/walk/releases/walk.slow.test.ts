/** No sequence of releases ships rejected code, or closes the way back. CONTRIBUTING.md says how to repeat one. */

import { withoutWaiting } from "../../stack";
import { expectSoundSequence, expectSoundWalk } from "./walk";

withoutWaiting();

const { WALK, SEED = 1, CASES = process.env["SEED"] ? 1 : 8 } = process.env;
const seeds = Array.from({ length: Number(CASES) }, (_, index) => Number(SEED) + index);

if (WALK) it.each(WALK.split("\n"))("repeats %s", expectSoundSequence);
else it.each(seeds)("finds no fault from the seed %d", expectSoundWalk);
