/** Runs the long form of these tests. */

import "./source.test";
