/** Runs the long form of these tests. */

import "./partialRuns.test";
