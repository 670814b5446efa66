/** Runs the long form of these tests. */

import "./tunnelDrift.test";
