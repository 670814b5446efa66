/** Runs these tests with 45 hosts. */

import "./plainScreens.test";
