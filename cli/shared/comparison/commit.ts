/** Reads files of a commit without checking it out, so that no hook, filter or download runs. */

import { spawnSync } from "node:child_process";
import { existsSync, realpathSync } from "node:fs";
import { basename, dirname, join, relative, resolve } from "node:path";
import { findProjectFile } from "../../../components/shared/pulumiFiles/projectFile";
import { decodeInventory } from "../../../hosts/encoding";
import { UsageError } from "../terminal/usageError";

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

export const isIgnored = (path: string): boolean => git("check-ignore", "--", path) !== undefined;

export const projectFolder = (): string =>
  dirname(findProjectFile(process.cwd()) ?? resolve("Pulumi.yaml"));

export class Commit {
  readonly id: string;
  /** Names the commit in messages, such as `main (1a2b3c4)`. */
  readonly title: string;
  /** The project's folder in this commit, from the repository's root. It is set only if the project has moved since. */
  private formerFolder: string | undefined;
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
    this.title = id.startsWith(ref) ? id.slice(0, 7) : `${ref} (${id.slice(0, 7)})`;
  }

  /**
   * Looks for a project that has left its folder since this commit. If there is exactly one, `read` goes there from now on.
   * @param stackFile a file of the project that the commit does not have at its present path
   * @returns the former folders of all such projects
   */
  followMove(stackFile: string): string[] {
    const files = git("ls-tree", "-rz", "--name-only", "--full-tree", this.id)?.split("\0") ?? [];
    const inProject = relative(projectFolder(), stackFile);
    const folders = files
      .filter((file) => /^Pulumi\.ya?ml$/.test(basename(file)))
      .map((file) => dirname(file))
      .filter(
        (folder) =>
          files.includes(join(folder, inProject)) &&
          !existsSync(join(this.root, folder, inProject)),
      );
    if (folders.length === 1) [this.formerFolder] = folders;
    return folders;
  }

  /** Returns how many of this commit's ancestors the branch lacks, and where it has branched off; undefined if none. */
  lead(): { readonly count: number; readonly fork: string } | undefined {
    const heads = ["HEAD", ...(findCommit("MERGE_HEAD") ? ["MERGE_HEAD"] : [])];
    const fork = git("merge-base", this.id, ...heads);
    if (fork === undefined || fork === this.id) return undefined;
    return { count: Number(git("rev-list", "--count", this.id, "--not", ...heads)), fork };
  }

  /** Returns each file's text, or undefined for one that the commit does not have. */
  read(...paths: string[]): (string | undefined)[] {
    const { formerFolder } = this;
    const inCommit = (path: string): string =>
      formerFolder === undefined
        ? relative(this.root, path)
        : join(formerFolder, relative(projectFolder(), path));
    const names = paths.map((path) => `${this.id}:${inCommit(path)}\n`);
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
