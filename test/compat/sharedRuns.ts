/**
 * Most releases have the same scripts, with the same inputs. Such a script runs once, and each release judges that result
 * by its own expectations. The files' access times show what a script has read, so one that opens the stored stack runs
 * for every release.
 */

import { lstatSync, readdirSync, readFileSync, utimesSync } from "node:fs";
import { join } from "node:path";

/** They differ in every recording. Only the engine can decrypt them, and it opens the stored stack to do so. */
const CIPHERTEXTS = /^( *(?:secure|encryptionsalt): )v1:.*$/gm;

const statOf = (path: string) => lstatSync(path, { throwIfNoEntry: false });

/** Returns the text of each file and the names in each folder, by path. Links lead to today's code, and are not followed. */
function contentsOf(root: string, name = "."): [string, string][] {
  const path = join(root, name);
  const stat = lstatSync(path);
  if (stat.isSymbolicLink()) return [];
  if (stat.isFile()) return [[name, readFileSync(path, "latin1").replace(CIPHERTEXTS, "$1")]];
  const names = readdirSync(path).sort();
  return [[name, names.join("/")], ...names.flatMap((one) => contentsOf(root, join(name, one)))];
}

const markUnread = (path: string): void => utimesSync(path, 0, lstatSync(path).mtime);
/** A file that was replaced or deleted counts as read. */
const wasRead = (path: string): boolean => statOf(path)?.atimeMs !== 0;

/** Returns whether this folder's file system records reads, which it does not with `noatime`. */
export function recordsReads(folder: string): boolean {
  markUnread(folder);
  readdirSync(folder);
  return wasRead(folder);
}

export class SharedRuns<Result> {
  private readonly earlier: { script: string; read: [string, string][]; result: Result }[] = [];

  /** Returns an earlier result of the script if the folder has all that it read then, and otherwise calls `run`. */
  async resultOf(script: string, folder: string, run: () => Promise<Result>): Promise<Result> {
    const contents = new Map(contentsOf(folder));
    const same = this.earlier.find(
      (one) =>
        one.script === script && one.read.every(([name, text]) => contents.get(name) === text),
    );
    if (same) return same.result;
    for (const name of contents.keys()) markUnread(join(folder, name));
    // This also makes the folder's own names count as read, because a script may ask whether a file exists.
    const isRecorded = recordsReads(folder);
    const result = await run();
    const read = [...contents].filter(([name]) => !isRecorded || wasRead(join(folder, name)));
    this.earlier.push({ script, read, result });
    return result;
  }
}
