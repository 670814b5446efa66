/** Runs the long form of these tests. */

import "./plainScreens.test";
