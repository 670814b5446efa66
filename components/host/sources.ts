import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

/** The package's folder, also from a bundle, which is in another folder of it. */
function packageDir(): string {
  for (let dir = __dirname; dir !== dirname(dir); dir = dirname(dir)) {
    if (existsSync(join(dir, "payload", "host", "main.py"))) return dir;
  }
  throw new Error(`payload/host/main.py was not found above ${__dirname}`);
}

/** Text of a file of the package, such as `components/host/templates/unit.service`. */
export function readSource(path: string): string {
  return readFileSync(join(packageDir(), path), "utf8");
}
