/** Runs the long form of these tests. */

import "./bounds.slow.test";
