/** Runs the long form of these tests. */

import "./installed.test";
