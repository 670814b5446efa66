/** Gives tests the code of earlier releases, from the Git history. */

import { spawnSync } from "node:child_process";
import { hash } from "node:crypto";
import { mkdirSync, readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { projectRoot } from "../components/shared/projectRoot";
import { cacheDirectory } from "../lab/fleet/cache";
import { runChecked } from "../lab/fleet/run";

/** Returns false in a shallow clone, or in a copy without the history. */
export function hasCommit(commit: string): boolean {
  const words = ["cat-file", "-e", `${commit}^{commit}`];
  return spawnSync("git", words, { cwd: projectRoot() }).status === 0;
}

/** Creates a folder with the files of a commit, and with the libraries of its lock file. */
export async function unpackCommit(commit: string, folder: string): Promise<void> {
  mkdirSync(folder);
  const unpack = 'git -C "$1" archive "$2" | tar -x -C "$3"';
  await runChecked("git", ["sh", "-c", unpack, "sh", projectRoot(), commit, folder]);
  symlinkSync(await librariesOf(folder), join(folder, "node_modules"));
}

/** Installs a checkout's libraries into the cache, once per machine, and returns their `node_modules`. */
async function librariesOf(checkout: string): Promise<string> {
  const key = hash("sha256", readFileSync(join(checkout, "package-lock.json"))).slice(0, 12);
  const cwd = join(cacheDirectory(process.env), `libraries-${key}`);
  mkdirSync(cwd, { recursive: true });
  const install = `[ -e complete ] || {
    cp "$0/package.json" "$0/package-lock.json" .
    npm ci --include=dev --ignore-scripts --no-audit --prefer-offline
    touch complete
  }`;
  await runChecked("npm ci", ["flock", cwd, "sh", "-ec", install, checkout], { cwd });
  return join(cwd, "node_modules");
}
