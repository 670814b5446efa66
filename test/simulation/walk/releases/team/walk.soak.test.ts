/** Takes many more walks than walk.slow.test.ts. */

import { expectSoundWalk } from "./walk";

const seeds = Array.from({ length: 200 }, (_, index) => index + 1);

it.each(seeds)("finds no fault from the seed %d", expectSoundWalk);
