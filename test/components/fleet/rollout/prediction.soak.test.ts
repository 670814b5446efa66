/** Runs the long form of these tests. */

import "./prediction.slow.test";
