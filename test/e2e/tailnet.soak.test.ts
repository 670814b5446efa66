/** Runs the long form of these tests. */

import "./tailnet.test";
