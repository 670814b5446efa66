/** Runs the long form of these tests. */

import "./conformance.e2e.test";
