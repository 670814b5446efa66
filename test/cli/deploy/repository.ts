/** A Git repository with a main branch, for the tests of `fleet deploy`. */

import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** With these, a commit has the same ID on every machine. */
const FIXED = Object.fromEntries(
  ["AUTHOR", "COMMITTER"].flatMap((who) => [
    [`GIT_${who}_NAME`, "Ada"],
    [`GIT_${who}_EMAIL`, "ada@example.org"],
    [`GIT_${who}_DATE`, "2026-01-01T00:00:00Z"],
  ]),
) as Record<string, string>;

export class Repository {
  constructor(readonly folder: string) {
    mkdirSync(folder);
    this.git("init", "--quiet", "--initial-branch=main");
  }

  git(...args: string[]): string {
    const env = { PATH: process.env["PATH"], GIT_CONFIG_NOSYSTEM: "1", ...FIXED };
    return execFileSync("git", args, { cwd: this.folder, env, encoding: "utf8" }).trim();
  }

  /** Adds a commit that changes the daemon's code. @returns its ID */
  change(subject: string, branch?: string): string {
    mkdirSync(join(this.folder, "ai-service"), { recursive: true });
    writeFileSync(join(this.folder, "ai-service", "daemon.py"), subject);
    this.git("add", "ai-service");
    return this.commit(subject, branch);
  }

  /** Adds a commit to a branch, which starts at main if it is new. @returns its ID */
  commit(subject: string, branch = "main"): string {
    const [parent] = [branch, "main"]
      .map((name) => this.git("for-each-ref", "--format=%(objectname)", `refs/heads/${name}`))
      .filter(Boolean);
    const tree = this.git("write-tree");
    const commit = this.git("commit-tree", tree, "-m", subject, ...(parent ? ["-p", parent] : []));
    this.git("update-ref", `refs/heads/${branch}`, commit);
    return commit;
  }
}
