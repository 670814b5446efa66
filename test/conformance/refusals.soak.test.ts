/** Runs the long form of these tests. */

import "./refusals.e2e.test";
