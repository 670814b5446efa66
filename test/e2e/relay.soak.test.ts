/** Runs the long form of these tests. */

import "./relay.test";
