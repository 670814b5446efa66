/** It is true if a file `NAME.soak.test.ts` runs the test, and chooses the test's size, such as its number of seeds. */
export const isSoak = process.env["SOAK"] === "1";
