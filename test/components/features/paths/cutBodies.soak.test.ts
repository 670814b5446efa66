/** Runs the long form of these tests. */

import "./cutBodies.slow.test";
