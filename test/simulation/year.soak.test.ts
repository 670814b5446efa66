/** Runs a whole year, with 1,000 rentals. */

import "./year.slow.test";
