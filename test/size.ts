/** `npm test` runs only part of some files; `npm run test:all`, and jest by itself, run all of them. */

const isShort = process.env["TEST_SIZE"] === "short";

/** `describe`, except that `npm test` skips the tests, with the way to run them. */
export function describeInAll(name: string, define: () => void): void {
  if (isShort) describe.skip(`${name} (npm run test:all)`, define);
  else describe(name, define);
}
