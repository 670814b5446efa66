import { fstatSync } from "node:fs";

/**
 * Ends the process with its engine: on SIGINT, SIGTERM and SIGHUP, and when stdin closes, which happens when the engine
 * is killed. Exits at once, because the engine waits for the plugin after SIGINT and reports a slow one as broken.
 * @param onExit ends what must not outlive the process
 */
export function endWithEngine(onExit: () => void): void {
  process.once("exit", onExit);
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
    process.once(signal, () => process.exit(0));
  }
  if (!isHeldOpen(0)) return;
  process.stdin.once("end", () => process.exit(0));
  process.stdin.once("error", () => process.exit(0));
  process.stdin.resume();
}

/** True for a pipe or socket, which has a process at the other end; false for /dev/null and terminals. */
function isHeldOpen(descriptor: number): boolean {
  try {
    const stat = fstatSync(descriptor);
    return stat.isFIFO() || stat.isSocket();
  } catch {
    return false;
  }
}
