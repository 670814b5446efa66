/** Runs the long form of these tests. */

import "./rehearsal.test";
