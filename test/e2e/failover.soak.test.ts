/** Runs the long form of these tests. */

import "./failover.test";
