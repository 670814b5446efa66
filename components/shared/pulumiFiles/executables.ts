/** Finds the Pulumi CLI on PATH, and tells it from the lab's launcher of the same name. */

import * as fs from "node:fs";
import * as path from "node:path";

/** Finds an executable on a PATH; undefined when it is not there. */
export function findExecutable(name: string, searchPath: string | undefined): string | undefined {
  for (const folder of (searchPath ?? "").split(path.delimiter)) {
    if (folder === "") continue;
    const file = path.join(folder, name);
    try {
      fs.accessSync(file, fs.constants.X_OK);
      if (fs.statSync(file).isFile()) return file;
    } catch {
      // Not in this folder.
    }
  }
  return undefined;
}

/** Returns the first `pulumi` on a PATH that is not the lab's launcher, of this checkout or another. */
export function findPulumiCli(searchPath: string): string | undefined {
  for (const folder of searchPath.split(path.delimiter)) {
    const file = findExecutable("pulumi", folder);
    if (file !== undefined && !isLauncher(file)) return path.resolve(file);
  }
  return undefined;
}

/** Removes the launcher's folder from a PATH: the CLI would prefer its stand-in plugins to the official ones. */
export function withoutLabFolders(searchPath: string): string {
  const isLabFolder = (folder: string): boolean => {
    const file = findExecutable("pulumi", folder);
    // A link to the launcher may be in a folder with other programs, such as /usr/local/bin.
    return file !== undefined && !fs.lstatSync(file).isSymbolicLink() && isLauncher(file);
  };
  return searchPath
    .split(path.delimiter)
    .filter((folder) => !isLabFolder(folder))
    .join(path.delimiter);
}

function isLauncher(file: string): boolean {
  const start = Buffer.alloc(400);
  let handle: number | undefined;
  try {
    handle = fs.openSync(file, "r");
    fs.readSync(handle, start, 0, start.length, 0);
  } catch {
    // A binary can be executable without being readable; a script cannot.
    return false;
  } finally {
    if (handle !== undefined) fs.closeSync(handle);
  }
  return start.includes("engine/launch/launcher");
}
