/** Reads from git what the order of the test files depends on. */

import { spawnSync } from "node:child_process";
import { type History } from "./order";

/** A change lands as many small commits, and CI's clone does not know where it began. */
const RECENT_COMMITS = 50;

/** Uncommitted edits count as the latest. Outside a repository, nothing is edited, and the position is 0. */
export function readHistory(cwd: string): History {
  const git = (words: string): string => {
    const options = { cwd, encoding: "utf8", maxBuffer: Infinity } as const;
    const { status, stdout } = spawnSync("git", words.split(" "), options);
    return status === 0 ? stdout.trim() : "";
  };
  const edited = [
    git("ls-files -z --others --exclude-standard"),
    git("diff -z --name-only --relative HEAD"),
    // The oldest commit of a shallow clone has no parent, and seems to add every file.
    git(`log -z --name-only --relative --format= --min-parents=1 -${RECENT_COMMITS}`),
  ].flatMap((names) => names.split("\0").filter(Boolean));
  // A shallow clone always has the same number of commits.
  const position =
    git("rev-parse --is-shallow-repository") === "true"
      ? Number.parseInt(git("rev-parse HEAD").slice(0, 8), 16)
      : Number(git("rev-list --count HEAD"));
  return { edited: [...new Set(edited)], position };
}
