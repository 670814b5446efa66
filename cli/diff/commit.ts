/** Reads files of a commit without checking it out, so that no hook, filter or download runs. */

import { spawnSync } from "node:child_process";
import { realpathSync } from "node:fs";
import { relative, resolve } from "node:path";
import { decodeInventory } from "../../hosts/encoding";
import { UsageError } from "../usageError";

/** Returns git's output, or undefined if it fails. */
function gitBytes(args: readonly string[], input?: string): Buffer | undefined {
  const env = { ...process.env, GIT_NO_LAZY_FETCH: "1" };
  const { status, stdout } = spawnSync("git", args, { env, input, maxBuffer: Infinity });
  return status === 0 ? stdout : undefined;
}

export const git = (...args: string[]): string | undefined => gitBytes(args)?.toString().trimEnd();

/** Returns the ID of a commit that this clone has, or undefined. */
export const findCommit = (ref: string): string | undefined =>
  ref.startsWith("-") ? undefined : git("rev-parse", "--verify", "--quiet", `${ref}^{commit}`);

/** Returns false for a file that git ignores, or that is outside the working tree, also behind a link. */
export const isInRepository = (path: string): boolean =>
  Boolean(
    git("--literal-pathspecs", "ls-files", "-co", "--exclude-standard", "--", realpathSync(path)),
  );

export class Commit {
  readonly id: string;
  private readonly root: string;

  /** @throws UsageError outside a repository, or for an unknown name */
  constructor(ref: string) {
    const [root, id] = [git("rev-parse", "--show-toplevel"), findCommit(ref)];
    if (root === undefined)
      throw new UsageError(
        "git finds no repository here",
        "commit the project, and run this in its folder",
      );
    if (id === undefined)
      throw new UsageError(
        `this clone has no commit ${JSON.stringify(ref)}`,
        "fetch it, or name another one",
      );
    [this.root, this.id] = [root, id];
  }

  /** Returns each file's text, or undefined for one that the commit does not have. */
  read(...paths: string[]): (string | undefined)[] {
    const names = paths.map((path) => `${this.id}:${relative(this.root, resolve(path))}\n`);
    let rest =
      gitBytes(
        ["-C", this.root, "cat-file", "--batch=%(objecttype) %(objectsize)", "--follow-symlinks"],
        names.join(""),
      ) ?? Buffer.alloc(0);
    return paths.map(() => {
      const start = rest.indexOf("\n") + 1;
      // Every answer but "missing" has a size, and that many bytes after its first line.
      const [, type, size] = /^(\w+) (\d+)\n$/.exec(rest.toString("utf8", 0, start)) ?? [];
      const content = rest.subarray(start, start + Number(size ?? 0));
      rest = rest.subarray(size === undefined ? start : start + content.length + 1);
      return type === "blob" ? decodeInventory(content) : undefined;
    });
  }
}
