/** Runs the long form of these tests. */

import "./takeover.test";
