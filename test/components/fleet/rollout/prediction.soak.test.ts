/** Runs the long form of these tests. */

import "./prediction.test";
