/** Runs the months of mishaps with more seeds. */

import "./month.slow.test";
