/** Runs the long form of these tests. */

import "./operatorText.test";
