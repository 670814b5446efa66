/** Runs the long form of these tests. */

import "./mishaps.slow.test";
