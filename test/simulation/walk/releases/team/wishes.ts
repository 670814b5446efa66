/** Remembers what the operator has deployed and taken back, and so what the fleet should run. */

import { type Commits } from "./commits";
import { type Version } from "./fleet";

interface Deploy {
  version: Version;
  /** So many hosts were rolled back from it by name that it may count as taken back. */
  isDoubtful?: boolean;
}

export class Wishes {
  /** The code that was taken back, and that no run has asked for since. */
  readonly withdrawn = new Set<string>();
  /** The first installation is at the bottom, and the wanted release at the top. */
  private readonly deploys: Deploy[];
  /** Says whether another rollback repeats the last one. After a commit to the README, it may do either. */
  private repeats: "yes" | "no" | "either" = "no";

  constructor(
    private readonly commits: Commits,
    first: Version,
  ) {
    this.deploys = [{ version: first }];
  }

  get wanted(): Version {
    return this.top.version;
  }

  /** This is true from a rollback of the fleet until the next deploy. */
  get isRolledBack(): boolean {
    return this.repeats !== "no";
  }

  private get top(): Deploy {
    return this.deploys.at(-1) as Deploy;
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

  /** Notes that a host which had another release has taken this one. */
  deployed(version: Version): void {
    if (!this.isSame(version, this.wanted)) {
      this.deploys.push({ version });
      this.repeats = "no";
    } else if (version.commit !== this.wanted.commit) {
      this.top.version = version;
      if (this.repeats === "yes") this.repeats = "either";
    }
  }

  doubt(): void {
    this.top.isDoubtful = true;
  }

  /**
   * Returns the releases that a rollback may lead to. The first is the usual one.
   * @param isWaiting true if the pin has reached no host yet, so that taking only the pin back is right too
   */
  targets(isWaiting: boolean): Version[] {
    const earlier: Version[] = [];
    for (const { version, isDoubtful } of this.deploys.slice(0, -1).reverse()) {
      if (!this.isWithdrawn(version)) earlier.push(version);
      if (earlier.length > 0 && !isDoubtful) break;
    }
    if (this.repeats === "yes" || earlier.length === 0) return [this.wanted];
    return [...earlier, ...(isWaiting || this.repeats === "either" ? [this.wanted] : [])];
  }

  /** @param target one of `targets` */
  rolledBack(target: Version): void {
    while (this.wanted !== target) {
      if (!this.hasSameCode(this.wanted, target))
        this.withdrawn.add(this.commits.codeOf(this.wanted.commit));
      this.deploys.pop();
      this.repeats = "yes";
    }
  }
}
