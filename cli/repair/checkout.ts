/**
 * Gives `fleet repair --fetch` single files from the remote branch that a checkout follows. It checks nothing out and
 * runs no hook, because a pass must not run code that nobody has confirmed.
 * Example: `find` gets the inventory with the confirmed digest from origin/main, and `take` writes only that file.
 * Rules: components/features/repair/README.md
 */

import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileDigest } from "../../components/features/repair/programDigest";
import { singleLine } from "../../components/shared/untrusted";
import { replaceFile } from "../shared/fileEdits/replaceFile";
import { UsageError } from "../shared/terminal/usageError";

const DEADLINE_SECONDS = 60;
/** This many of a file's newest versions are searched. Changes may have been merged, but not yet deployed. */
const SEARCHED_VERSIONS = 200;
const OPTIONS = ["--literal-pathspecs", "-c", "core.hooksPath=/dev/null", "-c", "gc.auto=0"];

/** All paths are relative to the project's folder. Methods throw a UsageError if git fails. */
export class Checkout {
  /** The remote branch, such as `origin/main`. */
  readonly branch: string;
  /** The newest commit of that branch which the checkout has. */
  private readonly base: string;

  static fetch(folder: string): Checkout {
    git(folder, "fetch", "--quiet", "--no-tags", "--no-recurse-submodules");
    return new Checkout(folder);
  }

  private constructor(private readonly folder: string) {
    const own = this.ask("rev-parse", "--abbrev-ref", "HEAD")?.trim() ?? "HEAD";
    const branch = ["@{upstream}", `origin/${own}`]
      .map((name) => this.ask("rev-parse", "--verify", "--abbrev-ref", name)?.trim())
      .find(Boolean);
    const base = branch && this.ask("merge-base", "HEAD", branch)?.trim();
    if (!branch || !base) throw new UsageError("the checkout follows no remote branch");
    this.branch = branch;
    this.base = base;
  }

  /**
   * Returns the version of a file that has this digest. Versions that are older than the checkout do not count, because
   * a person who has pulled or committed a change may be about to deploy it.
   */
  find(path: string, digest: string, digestOf = fileDigest): string | undefined {
    const range = [`--max-count=${SEARCHED_VERSIONS}`, `${this.base}..${this.branch}`];
    const newer = git(this.folder, "rev-list", "--full-history", ...range, "--", path);
    for (const commit of [...newer.split("\n").filter(Boolean), this.base]) {
      const text = this.textAt(commit, path);
      if (text !== undefined && digestOf(text) === digest) return text;
    }
    return undefined;
  }

  /** Returns whether a person has changed a file here: in the folder, in the index, or in a commit that is not pushed. */
  isEdited(path: string): boolean {
    const digestOf = (text?: string): string => (text === undefined ? "none" : fileDigest(text));
    const taken = this.ask("config", "--local", "--get-all", takenKey(path))?.split("\n") ?? [];
    const unedited = [digestOf(this.textAt(this.base, path)), ...taken];
    const staged = this.textAt("", path);
    return [textIn(this.folder, path), staged].some((text) => !unedited.includes(digestOf(text)));
  }

  /** Writes a file. Its digest is recorded first, so that an interruption leaves nothing that looks like an edit. */
  take(path: string, text: string): void {
    const file = join(this.folder, path);
    git(this.folder, "config", "--local", "--add", takenKey(path), fileDigest(text));
    mkdirSync(dirname(file), { recursive: true });
    replaceFile(file, undefined, text);
    // `git pull` accepts a changed file only if the index has the version that it brings.
    if (this.ask("add", "--", path) !== undefined)
      this.ask("config", "--local", "--replace-all", takenKey(path), fileDigest(text));
  }

  /** Reads a file from a commit, or from the index if `commit` is empty. */
  private textAt(commit: string, path: string): string | undefined {
    return this.ask("cat-file", "blob", `${commit}:./${path}`);
  }

  /** Returns git's answer, or undefined if it has none. */
  private ask(...words: string[]): string | undefined {
    const { status, stdout } = runGit(this.folder, words);
    return status === 0 ? stdout : undefined;
  }
}

/** Reads a file, and returns undefined if it does not exist. */
export function textIn(folder: string, path: string): string | undefined {
  const file = join(folder, path);
  return existsSync(file) ? readFileSync(file, "utf8") : undefined;
}

/** Returns the key of git's configuration that has the digest of the version which a pass has written. */
const takenKey = (path: string): string => `fleet.${path}.taken`;

function git(folder: string, ...words: string[]): string {
  const { status, stdout, stderr, error } = runGit(folder, words);
  if (status === 0) return stdout;
  const isLate = (error as NodeJS.ErrnoException | undefined)?.code === "ETIMEDOUT";
  const said = error?.message ?? stderr.split("\n").find((line) => !/^warning/i.test(line)) ?? "";
  const why = isLate ? `no answer within ${DEADLINE_SECONDS} s` : said.replace(/^fatal: /, "");
  throw new UsageError(`git ${words[0]} has failed: ${singleLine(why)}`);
}

function runGit(cwd: string, words: readonly string[]) {
  return spawnSync("git", [...OPTIONS, ...words], {
    cwd,
    env: { ...process.env, GIT_TERMINAL_PROMPT: "0" },
    encoding: "utf8",
    maxBuffer: 64 * 1024 * 1024,
    timeout: DEADLINE_SECONDS * 1000,
  });
}
