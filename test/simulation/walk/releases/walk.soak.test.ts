/** Takes many more walks than walk.slow.test.ts. */

import { withoutWaiting } from "../../stack";
import { expectSoundWalk } from "./walk";

withoutWaiting();

const seeds = Array.from({ length: 200 }, (_, index) => index + 1);

it.each(seeds)("finds no fault from the seed %d", expectSoundWalk);
