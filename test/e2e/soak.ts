/** The one switch for the long forms of tests, which only `npm run test:soak` runs. It finds their files by itself. */

export const isSoak = process.env["SOAK"] === "1";

const itIfSoak = isSoak ? it : it.skip;
const titleOf = (name: string): string => (isSoak ? name : `${name} (npm run test:soak)`);

/** `it` in the soak; elsewhere the test is skipped, with the way to run it. */
export function soakIt(name: string, test: () => Promise<void>): void {
  itIfSoak(titleOf(name), test);
}
soakIt.each = itIfSoak.each;

/** The same for `describe`. */
export function describeInSoak(name: string, define: () => void): void {
  (isSoak ? describe : describe.skip)(titleOf(name), define);
}
