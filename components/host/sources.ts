import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

const LANDMARK = "payload/agent/main.py";

/** Finds the package's folder. This also works from a bundle, which is in another folder of the package. */
function findPackageDir(): string {
  for (let dir = __dirname; dir !== dirname(dir); dir = dirname(dir)) {
    if (existsSync(join(dir, LANDMARK))) return dir;
  }
  throw new Error(`${LANDMARK} was not found above ${__dirname}`);
}

let found: string | undefined;
const packageDir = (): string => (found ??= findPackageDir());

/**
 * Reads a file of the package, such as `components/host/templates/unit.service`. Hosts get the same bytes from a
 * package with Windows line endings.
 */
export function readSource(path: string): string {
  return readFileSync(join(packageDir(), path), "utf8").replaceAll("\r\n", "\n");
}

/** Lists the Python files in and below a folder of the package, sorted and relative to that folder. */
export function listPythonFiles(folder: string): string[] {
  const paths = readdirSync(join(packageDir(), folder), { recursive: true, encoding: "utf8" });
  return paths.filter((path) => path.endsWith(".py")).sort();
}
