/** The daemon's repository in memory. It has one branch, and a commit changes either the daemon or only the README. */

export class Commits {
  /** Maps each commit to the last one that has changed the daemon. The oldest comes first. */
  private readonly codes = new Map<string, string>();

  get all(): string[] {
    return [...this.codes.keys()];
  }

  get head(): string {
    return this.all.at(-1) ?? "";
  }

  add(commit: string, changesDaemon: boolean): void {
    this.codes.set(commit, changesDaemon ? commit : this.codeOf(this.head));
  }

  /** Gives a commit the daemon's code of an earlier one. */
  revert(commit: string, to: string): void {
    this.codes.set(commit, this.codeOf(to));
  }

  codeOf(commit: string): string {
    return this.codes.get(commit) ?? commit;
  }

  find(ref: string): string | undefined {
    return ["HEAD", "main"].includes(ref) ? this.head : this.all.find((id) => id.startsWith(ref));
  }

  /** Returns what `git ls-tree -r -z` prints. */
  listing(commit: string): string {
    const files = { "README.md": commit, "ai-service/daemon.py": this.codeOf(commit) };
    return Object.entries(files)
      .map(([path, blob]) => `100644 blob ${blob}\t${path}\0`)
      .join("");
  }

  /** Returns a stand-in for the `Clone` of components/shared/gitClone.ts. */
  clone(url: string): object {
    const log = (from: string, to: string): string[] =>
      this.all
        .slice(this.all.indexOf(from) + 1, this.all.indexOf(to) + 1)
        .map((commit) => `${commit.slice(0, 7)} Commit ${parseInt(commit)}`)
        .reverse();
    return {
      url,
      create: () => Promise.resolve(undefined),
      commitOf: (ref: string) => Promise.resolve(this.find(ref)),
      commitsStartingWith: (digits: string) =>
        Promise.resolve(digits.length < 4 ? [] : this.all.filter((id) => id.startsWith(digits))),
      mainBranch: () => Promise.resolve("main"),
      log: (from: string, to: string) => Promise.resolve(log(from, to)),
      list: (commit: string) => Promise.resolve(this.listing(commit)),
      [Symbol.dispose]: () => undefined,
    };
  }
}
