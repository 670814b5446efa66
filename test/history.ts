/** Gives tests the code of earlier releases, from the Git history. */

import { spawnSync } from "node:child_process";
import { mkdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { projectRoot } from "../components/shared/projectRoot";
import { runChecked } from "../lab/fleet/run";

/** Returns false in a shallow clone, or in a copy without the history. */
export function hasCommit(commit: string): boolean {
  const words = ["cat-file", "-e", `${commit}^{commit}`];
  return spawnSync("git", words, { cwd: projectRoot() }).status === 0;
}

/** Creates a folder with the files of a commit, which use today's `node_modules`. */
export async function unpackCommit(commit: string, folder: string): Promise<void> {
  mkdirSync(folder);
  const unpack = 'git -C "$1" archive "$2" | tar -x -C "$3"';
  await runChecked("git", ["sh", "-c", unpack, "sh", projectRoot(), commit, folder]);
  symlinkSync(join(projectRoot(), "node_modules"), join(folder, "node_modules"));
}
