/** Tries every fault of a removal. */

import "./faults.slow.test";
