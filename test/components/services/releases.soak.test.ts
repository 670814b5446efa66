/** Runs the long form of these tests. */

import "./releases.slow.test";
