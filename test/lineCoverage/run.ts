/**
 * Measures the product's line coverage by the tests that need no lab, and leaves the reports in coverage/. Lines that
 * run only in a test's child processes do not count.
 *
 * usage: run.ts [python|typescript]... The default is both.
 */

import { spawnSync } from "node:child_process";
import { mkdirSync, readdirSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { ensureVirtualEnv } from "../lint/tools";

const PYTHON_DATA = resolve("coverage/python");

function run(program: string, words: readonly string[], cwd = "."): void {
  const env = { ...process.env, COVERAGE_FILE: PYTHON_DATA };
  if (spawnSync(program, words, { cwd, env, stdio: "inherit" }).status !== 0) process.exitCode = 1;
}

function measurePython(): void {
  const python = join(ensureVirtualEnv("coverage", join(__dirname, "requirements.txt")), "python");
  const measure = ["-Bm", "coverage", "run", "--append", `--source=${resolve("payload")}`];
  rmSync(PYTHON_DATA, { force: true });
  const files = readdirSync("test/payload", { recursive: true, encoding: "utf8" });
  for (const folder of new Set(files.flatMap((file) => /^(\w+)\/test_/.exec(file)?.[1] ?? [])))
    run(python, [...measure, "-m", "unittest", "discover"], join("test/payload", folder));
  run(python, ["-m", "coverage", "report", "--skip-covered", "--precision=1"]);
}

function measureTypeScript(): void {
  run("node_modules/.bin/jest", [
    "--selectProjects=unit",
    "--selectProjects=slow",
    "--maxWorkers=3",
    "--coverage",
    "--collectCoverageFrom={cli,components,hosts,policy}/**/*.ts",
    "--coverageReporters=text-summary",
    "--coverageReporters=lcov",
  ]);
}

const MEASURES: Readonly<Record<string, () => void>> = {
  python: measurePython,
  typescript: measureTypeScript,
};
const chosen = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(MEASURES);
if (chosen.every((name) => Object.hasOwn(MEASURES, name))) {
  mkdirSync("coverage", { recursive: true });
  for (const name of chosen) MEASURES[name]?.();
} else {
  console.error("usage: npm run coverage [-- python|typescript]");
  process.exitCode = 2;
}
