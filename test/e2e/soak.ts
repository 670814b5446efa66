/** Slow tests that only `npm run test:soak` runs, because CI has no time for them. List their files in test/soak.sh. */

export const isSoak = process.env["SOAK"] === "1";

/** `it` in the soak; elsewhere the test is skipped, with the way to run it. */
export function soakIt(name: string, test: () => Promise<void>): void {
  if (isSoak) it(name, test);
  else it.skip(`${name} (npm run test:soak)`, test);
}
