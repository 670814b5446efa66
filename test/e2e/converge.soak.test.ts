/** Runs the long form of these tests. */

import "./converge.test";
