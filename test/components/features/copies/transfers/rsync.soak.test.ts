/** Runs the long form of these tests. */

import "./rsync.slow.test";
