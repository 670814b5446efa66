import { existsSync } from "node:fs";
import { dirname, join } from "node:path";

/** The folder of this checkout or installed package. Works from the sources and from bundles. */
export function projectRoot(): string {
  let dir = __dirname;
  while (!existsSync(join(dir, "package.json"))) {
    const parent = dirname(dir);
    if (parent === dir) throw new Error(`no package.json above ${__dirname}`);
    dir = parent;
  }
  return dir;
}
