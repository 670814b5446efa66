/** The switch for the tests that only `npm run test:soak` runs. The soak takes every file that imports this one. */

/** Chooses the size of a test, such as its number of seeds. */
export const isSoak = process.env["SOAK"] === "1";

/** Marks a test for the soak, as the reason in `itUnless` or `describeUnless`. */
export const NEEDS_SOAK = !isSoak && "npm run test:soak";
