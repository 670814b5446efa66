import { existsSync } from "node:fs";
import { dirname, join } from "node:path";

/** Returns the folder of this checkout or installed package. It works from the sources and from bundles. */
export function projectRoot(): string {
  let dir = __dirname;
  while (!existsSync(join(dir, "package.json"))) {
    const parent = dirname(dir);
    if (parent === dir) throw new Error(`no package.json above ${__dirname}`);
    dir = parent;
  }
  return dir;
}
