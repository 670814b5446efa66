import { spawnSync } from "node:child_process";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { cacheDirectory } from "../../lab/fleet/cache";

/** @returns the interpreter behind a command, if it runs and is Python 3.8 */
function resolve(command: string): string | null {
  const script = "import sys; assert sys.version_info[:2] == (3, 8); print(sys.executable)";
  // A shim of pyenv runs only a selected version.
  const env = { ...process.env, PYENV_VERSION: "3.8" };
  const { status, stdout } = spawnSync(command, ["-c", script], { env, encoding: "utf8" });
  return status === 0 ? stdout.trim() : null;
}

/** Python 3.8 from PATH, else from conda-forge if micromamba is installed; null if there is none. */
export function findPython38(): string | null {
  const cache = cacheDirectory(process.env);
  const prefix = join(cache, "python-3.8");
  const cached = join(prefix, "bin", "python3.8");
  const present = resolve("python3.8") ?? resolve(cached);
  if (present) return present;
  mkdirSync(cache, { recursive: true });
  const create = [
    "create",
    "--yes",
    "--prefix",
    prefix,
    "--override-channels",
    "-c",
    "conda-forge",
  ];
  spawnSync("micromamba", [...create, "python=3.8"], { stdio: "ignore", timeout: 300_000 });
  return resolve(cached);
}
