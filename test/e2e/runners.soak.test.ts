/** Runs the long form of these tests. */

import "./runners.test";
