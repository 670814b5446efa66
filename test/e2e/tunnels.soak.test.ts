/** Runs the long form of these tests. */

import "./tunnels.test";
