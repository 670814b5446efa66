/** Runs the long form of these tests. */

import "./token.test";
