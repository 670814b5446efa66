/** Runs the long form of these tests. */

import "./wholeTruth.slow.test";
