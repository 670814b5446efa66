/** Runs the long form of these tests. */

import "./services.test";
