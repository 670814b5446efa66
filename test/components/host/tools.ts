import { spawnSync } from "node:child_process";

/** Whether the program is installed and exits with 0. */
export function canRun(program: string, args: readonly string[]): boolean {
  return spawnSync(program, args, { stdio: "ignore" }).status === 0;
}
