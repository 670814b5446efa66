/** Runs the long form of these tests. */

import "./paths.test";
