/** Runs the long form of these tests. */

import "./redisDrops.slow.test";
