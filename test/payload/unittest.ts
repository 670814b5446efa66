/** Makes a test of jest from each Python test of a folder. */

import { spawnSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { itUnless } from "../skip";

export interface PythonResult {
  readonly failures: readonly string[];
  readonly skipped?: string;
}

/**
 * Runs the tests of a folder in one process, and returns their results by name.
 * @param tier the slow tests are in files that end with `_slow.py`
 */
export function runPythonTests(folder: string, tier = "unit"): Record<string, PythonResult> {
  const cwd = resolve(__dirname, folder);
  const modules = readdirSync(cwd)
    .filter((name) => /^test_.*\.py$/.test(name) && name.endsWith("_slow.py") === (tier === "slow"))
    .map((name) => name.slice(0, -".py".length));
  const { status, stderr, output } = spawnSync(
    "python3",
    ["-B", join(__dirname, "list_results.py"), ...modules.sort()],
    { cwd, encoding: "utf8", stdio: ["ignore", "ignore", "pipe", "pipe"], maxBuffer: Infinity },
  );
  const results = JSON.parse(output[3] || "{}") as Record<string, PythonResult>;
  if (status !== 0 || Object.keys(results).length === 0)
    throw new Error(`The Python tests in ${cwd} gave no results:\n${stderr}`);
  return results;
}

/**
 * Declares the tests of a folder below this one. They run at once, because only that tells which are skipped.
 * @param unless is the reason for which this machine can run none of them
 */
export function declarePythonTests(
  folder: string,
  tier: "unit" | "slow" = "unit",
  unless: Parameters<typeof itUnless>[0] = null,
): void {
  if (unless)
    return itUnless(unless)("pass their own tests", () => void runPythonTests(folder, tier));
  for (const [name, { failures, skipped }] of Object.entries(runPythonTests(folder, tier)))
    itUnless(failures.length === 0 && (skipped ?? null))(name, () => {
      if (failures.length > 0) throw new Error(failures.join("\n"));
    });
}
