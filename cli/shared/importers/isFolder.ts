import { existsSync, statSync } from "node:fs";

/** Returns whether the path is a folder, or a link to one. It is false for a path that does not exist. */
export function isFolder(path: string): boolean {
  return existsSync(path) && statSync(path).isDirectory();
}
