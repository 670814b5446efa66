/** Runs the long form of these tests. */

import "./hosts.e2e.test";
