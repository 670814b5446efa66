/** Tries every field of the facts in every situation. */

import "./lies.slow.test";
