/** Runs the long form of these tests. */

import "./monitoring.test";
