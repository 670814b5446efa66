/** The one switch for the long forms of tests, which only `npm run test:soak` runs. It finds their files by itself. */

export const isSoak = process.env["SOAK"] === "1";

/** `it` in the soak; elsewhere the test is skipped, with the way to run it. */
export function soakIt(name: string, test: () => Promise<void>): void {
  if (isSoak) it(name, test);
  else it.skip(`${name} (npm run test:soak)`, test);
}
