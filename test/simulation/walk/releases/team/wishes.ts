/** Remembers what the operators have deployed and taken back, and so what the fleet should run. */

import { type Commits } from "./commits";
import { type Version } from "./fleet";

interface Deploy {
  version: Version;
  /** Most voters ran this before it. */
  readonly before: Version;
  isOnVoters: boolean;
  /** A later run has asked for what the voters run, so a rollback may pass over it, or not. */
  isReverted?: boolean;
}

export class Wishes {
  /** The code that was taken back, and that no run has asked for since. */
  readonly withdrawn = new Set<string>();
  wanted: Version;
  /** Counts the deploys that have reached a voter. */
  deploysOnVoters = 0;
  /** Counts every change of the wish. */
  changes = 0;
  hasRolledBack = false;
  /** The deploys since the last rollback, the oldest first. Without any, another rollback repeats the last one. */
  private deploys: Deploy[] = [];
  /** Most voters have run this last. */
  private usual: Version;

  constructor(
    private readonly commits: Commits,
    first: Version,
  ) {
    this.wanted = this.usual = first;
  }

  /** This is true if the last deploy has reached only workers. */
  get isTrial(): boolean {
    const last = this.deploys.at(-1);
    return !!last && !last.isOnVoters && !last.isReverted;
  }

  /** This is true if a rollback would take something back, and not only repeat the last one. */
  get hasDeploy(): boolean {
    return this.deploys.length > 0;
  }

  hasSameCode(one: Version | undefined, other: Version): boolean {
    return !!one && this.commits.codeOf(one.commit) === this.commits.codeOf(other.commit);
  }

  /** Returns whether a daemon would notice no difference. */
  isSame(one: Version | undefined, other: Version): boolean {
    return this.hasSameCode(one, other) && one?.step === other.step;
  }

  isWithdrawn({ commit }: Version): boolean {
    return this.withdrawn.has(this.commits.codeOf(commit));
  }

  /**
   * Notes that a host which had another release has taken this one, or is going to.
   * @param voters has what each voter runs now
   */
  deployed(version: Version, voters: readonly (Version | undefined)[]): void {
    const having = voters.filter((one) => this.isSame(one, version)).length;
    if (!this.isSame(version, this.wanted)) {
      this.changes++;
      if (this.isSame(version, this.usual))
        for (const one of this.unfinished()) one.isReverted = true;
      else this.deploys.push({ version, before: this.usual, isOnVoters: false });
    }
    const last = this.deploys.at(-1);
    if (last && having > 0 && this.isSame(last.version, version) && !last.isOnVoters) {
      last.isOnVoters = true;
      this.deploysOnVoters++;
    }
    this.wanted = version;
    if (having * 2 > voters.length) this.usual = version;
  }

  /** Returns the releases that a rollback may lead to: what most voters ran before the last deploy. */
  targets(): Version[] {
    const standing = this.deploys.filter(({ isReverted }) => !isReverted).at(-1);
    const last = this.deploys.at(-1);
    const candidates = [standing?.before ?? this.usual, ...(last?.isReverted ? [this.usual] : [])];
    return candidates.filter((one) => !this.isWithdrawn(one));
  }

  /** @param target one of `targets` */
  rolledBack(target: Version): void {
    const last = this.deploys.filter(({ before }) => this.isSame(before, target)).at(-1);
    if (last && !this.hasSameCode(last.version, target))
      this.withdrawn.add(this.commits.codeOf(last.version.commit));
    if (!this.isSame(target, this.wanted)) this.changes++;
    this.hasRolledBack = true;
    [this.wanted, this.usual, this.deploys] = [target, target, []];
  }

  /** Returns the last deploys, as far as most voters have not got them. */
  private unfinished(): Deploy[] {
    const reached = this.deploys.map(({ version }) => this.isSame(version, this.usual));
    return this.deploys.slice(reached.lastIndexOf(true) + 1);
  }
}
