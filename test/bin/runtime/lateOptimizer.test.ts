import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { projectRoot } from "../../../components/shared/projectRoot";

const MODULE = join(projectRoot(), "bin", "runtime", "lateOptimizer.js");

/** Returns whether V8 has chosen to optimize a function that was called this often. */
function isOptimized(calls: number, ...options: string[]): boolean {
  const script = `function sum(n) { let all = 0; for (let i = 0; i < 20; i++) all += i * n; return all; }
    for (let i = 0; i < ${calls}; i++) sum(i);`;
  const words = ["--trace-opt", ...options, "--eval", script];
  const { status, stdout, stderr } = spawnSync(process.execPath, words, { encoding: "utf8" });
  expect([status, stderr]).toEqual([0, ""]);
  return /marking .*JSFunction sum /.test(stdout);
}

it("leaves warm code alone, and still has hot code optimized", () => {
  expect(isOptimized(600)).toBe(true);
  const isTuned = [20, 22, 24].includes(parseInt(process.versions.node, 10));
  expect(isOptimized(600, "--require", MODULE)).toBe(!isTuned);
  expect(isOptimized(2_000_000, "--require", MODULE)).toBe(true);
});
