/** Runs the long form of these tests. */

import "./provisioning.test";
