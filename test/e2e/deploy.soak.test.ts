/** Runs the long form of these tests. */

import "./deploy.test";
