/** Runs the long form of these tests. */

import "./brokers.slow.test";
