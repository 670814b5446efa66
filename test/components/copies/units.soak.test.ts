/** Runs the months of mishaps with more seeds. */

import "./units.test";
