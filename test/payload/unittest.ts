/** Runs a folder of Python tests from a test of jest. */

import { spawnSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const RESULTS = join(__dirname, "..", "..", ".cache", "results");

/** Expects the tests of a folder below this one to pass, and records the skipped ones for test/count.js. */
export function expectPythonTestsToPass(folder: string): void {
  const options = { cwd: join(__dirname, folder), encoding: "utf8" } as const;
  const { status, stderr } = spawnSync(
    "python3",
    ["-B", "-m", "unittest", "discover", "-v"],
    options,
  );
  const skipped = [...stderr.matchAll(/^(.*) \.\.\. skipped ['"](.*)['"]$/gm)];
  const assertionResults = skipped.map(([, name, reason]) => ({
    status: "pending",
    fullName: `${name} (skipped here: ${reason})`,
  }));
  const result = { testResults: [{ name: options.cwd, assertionResults }] };
  mkdirSync(RESULTS, { recursive: true });
  writeFileSync(join(RESULTS, `python-${folder}.json`), JSON.stringify(result));
  expect(stderr.replace(/^.* \.\.\. ok\n/gm, "")).toMatch(/\nRan [1-9].*\n\nOK( .*)?\n$/);
  expect(status).toBe(0);
}
