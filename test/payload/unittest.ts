/** Runs a folder of Python tests from a test of jest. */

import { spawnSync } from "node:child_process";
import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const RESULTS = join(__dirname, "..", "..", ".cache", "results");

/**
 * Expects the tests of a folder below this one to pass, and records the skipped ones for test/count.js.
 * @param tier the slow tests are in files that end with `_slow.py`
 */
export function expectPythonTestsToPass(folder: string, tier: "unit" | "slow" = "unit"): void {
  const options = { cwd: join(__dirname, folder), encoding: "utf8" } as const;
  const files = readdirSync(options.cwd).filter(
    (name) => /^test_.*\.py$/.test(name) && name.endsWith("_slow.py") === (tier === "slow"),
  );
  const { status, stderr } = spawnSync(
    "python3",
    ["-B", "-m", "unittest", "-v", ...files.sort()],
    options,
  );
  const skipped = [...stderr.matchAll(/^(.*) \.\.\. skipped ['"](.*)['"]$/gm)];
  const assertionResults = skipped.map(([, name, reason]) => ({
    status: "pending",
    fullName: `${name} (skipped here: ${reason})`,
  }));
  const result = { testResults: [{ name: `${options.cwd} (${tier})`, assertionResults }] };
  mkdirSync(RESULTS, { recursive: true });
  writeFileSync(join(RESULTS, `python-${folder}-${tier}.json`), JSON.stringify(result));
  expect(stderr.replace(/^.* \.\.\. ok\n/gm, "")).toMatch(/\nRan [1-9].*\n\nOK( .*)?\n$/);
  expect(status).toBe(0);
}
