/** Puts the hosts' records together: the fleet's deploys, its one wanted release, and the way back. Pure. */

import { type Deploy, type WantedRelease } from "../../host/facts/deploys";
import { type CodeVerdict } from "../../host/facts/verdicts";
import { groupBy } from "../../shared/groupBy";
import { inForce, isDoubted } from "../rollout/verdicts";
import {
  type UnrecordedChange,
  equalCommits,
  type HostRecord,
  type HostRecords,
  idAfter,
  movesWithoutRestart,
  runningCommit,
  unrecordedChanges,
  usualValue,
} from "./hostRecord";

/** A run knows more about code than the hosts do. */
export interface Knowledge {
  readonly verdicts?: readonly CodeVerdict[];
  /** Each group has commits that are the same code for the daemon. */
  readonly sameCode?: readonly (readonly string[])[];
}

export class Deploys {
  /** The oldest comes first. */
  readonly all: Deploy[];
  private readonly verdicts: readonly CodeVerdict[];
  private readonly sameCode: readonly (readonly string[])[];
  private readonly changes: readonly UnrecordedChange[];

  constructor(
    private readonly hosts: HostRecords,
    private readonly voters: readonly string[],
    { verdicts = [], sameCode = [] }: Knowledge = {},
  ) {
    const records = [...hosts.values()];
    this.verdicts = inForce([...verdicts, ...records.flatMap((one) => one.release.verdicts ?? [])]);
    const byContent = groupBy(
      this.verdicts.filter(({ content }) => content),
      ({ content = "" }) => content,
      (_, alike) => alike.flatMap(({ commit }) => commit ?? []),
    );
    const groups = [...sameCode, ...byContent, ...records.flatMap(movesWithoutRestart)];
    this.sameCode = [...new Map(groups.map((group) => [group.join(), group])).values()];
    this.changes = unrecordedChanges(hosts).sort((a, b) => a.id.localeCompare(b.id));
    this.all = recordedOn(records);
    this.addRollbackByName();
    for (const change of this.changes) this.addUnrecorded(change);
  }

  /** The fleet's wanted release is the `to` of this deploy. It is undefined until a first release has been replaced. */
  get last(): Deploy | undefined {
    return this.all.at(-1);
  }

  /** Returns the commits that are the same code for the daemon as this one, which comes first. */
  equalTo(commit: string): string[] {
    return equalCommits(commit, this.sameCode);
  }

  /** An unknown commit differs from none, because a release without one leaves the checkout as it is. */
  isSameCode(one: string | null, other: string | null): boolean {
    return one === null || other === null || one === other || this.equalTo(one).includes(other);
  }

  changesCode({ from, to }: Pick<Deploy, "from" | "to">): boolean {
    return !this.isSameCode(from.commit, to.commit);
  }

  /** Returns the release that a host runs. */
  releaseOn(name: string): WantedRelease {
    const facts = this.hosts.get(name);
    const unrecorded = this.changes.find(({ host, isUndone }) => host === name && !isUndone);
    const id = facts?.release.deploy ?? unrecorded?.id ?? "";
    return { id, commit: facts ? runningCommit(facts) : null };
  }

  /** Returns whether a release has what this deploy has brought, or what this rollback has taken back. */
  isConcerned({ id, commit }: WantedRelease, deploy: Deploy): boolean {
    const brought = deploy.action === "up" ? deploy.to : deploy.from;
    if (!this.changesCode(deploy)) return id !== "" && id === brought.id;
    return commit !== null && this.isSameCode(commit, brought.commit);
  }

  /** Returns whether a rollback has taken this release back, and no deploy has asked for it since. */
  isWithdrawn(release: WantedRelease): boolean {
    const isAskedFor = ({ to }: Deploy) => to.commit && this.isSameCode(release.commit, to.commit);
    return this.all.some(
      (one, index) =>
        one.action === "rollback" &&
        this.isConcerned(release, one) &&
        !(this.changesCode(one) && this.all.slice(index + 1).some(isAskedFor)),
    );
  }

  runsWithdrawn(name: string): boolean {
    return this.isWithdrawn(this.releaseOn(name));
  }

  /** Returns whether the commit has failed on a canary, or after it. One that is proven with some packages has not. */
  isRejected(commit: string | null): boolean {
    const own = this.verdicts.filter((one) => commit !== null && one.commit === commit);
    const hasFailed = own.some((one) => one.state === "rejected" || isDoubted(one));
    return hasFailed && !own.some(({ state }) => state === "proven");
  }

  /** Returns whether the hosts have a record of the commit: it was part of a deploy, or has failed. */
  knows(commit: string): boolean {
    const commits = this.all.flatMap(({ from, to }) => [from.commit, to.commit]);
    return this.isRejected(commit) || commits.some((one) => one && this.isSameCode(commit, one));
  }

  /** Returns whether a host was told of the release, and has not got it. */
  hasMissed(name: string, { id }: WantedRelease): boolean {
    const told = this.hosts.get(name)?.release.deploys ?? [];
    return this.releaseOn(name).id < id && told.some((one) => one.id === id);
  }

  /** Returns whether a release is older than the settings of the wanted one. Those need not have concerned its host. */
  mayLackSettings(release: WantedRelease, wanted: WantedRelease): boolean {
    const brought = this.all.find(({ id }) => id === wanted.id);
    return brought !== undefined && !this.changesCode(brought) && release.id < wanted.id;
  }

  /**
   * Returns the rollback that takes the last deploy back. If that has begun already, it is returned as it is.
   * @returns undefined if there is no deploy, or no release before it that may run
   */
  rollback(now: string, operator: string | null): Deploy | undefined {
    const { last } = this;
    if (last?.action !== "up") return last;
    let to: WantedRelease | undefined = last.from;
    while (to && !this.mayReturnTo(to, last)) to = this.before(to);
    if (!to) return undefined;
    const digest = this.all.find(({ id }) => id === to.id)?.digest ?? null;
    const id = idAfter(last.id, now);
    return { id, action: "rollback", operator, from: last.to, to, revision: 0, digest };
  }

  private mayReturnTo(to: WantedRelease, left: Deploy): boolean {
    const keepsCode = this.isSameCode(to.commit, left.to.commit);
    return keepsCode || !(this.isRejected(to.commit) || this.isWithdrawn(to));
  }

  private before({ id }: WantedRelease): WantedRelease | undefined {
    return this.all.find((one) => one.id === id && one.from.id < id)?.from;
  }

  /** Adds the deploy that a change shows, unless the host has only caught up with the last one. */
  private addUnrecorded({ id, operator, from, to }: UnrecordedChange): void {
    const { last } = this;
    const isCaughtUp = !this.isSameCode(from, to) && last && this.isSameCode(to, last.to.commit);
    if (isCaughtUp || id <= (last?.id ?? "")) return;
    const earlier = this.changes.flatMap((one) =>
      one.id >= id && this.isSameCode(one.to, to) && !this.isSameCode(one.from, to)
        ? [[one.host, one.from] as const]
        : [],
    );
    const sound = earlier.filter(([, commit]) => !this.isRejected(commit));
    const commit = this.isSameCode(from, to) ? from : (usualValue(sound, this.voters) ?? from);
    const before = {
      id: last && this.isSameCode(commit, last.to.commit) ? last.to.id : "",
      commit,
    };
    const rest = { revision: 0, digest: null };
    this.all.push({ id, action: "up", operator, from: before, to: { id, commit: to }, ...rest });
    this.addRollbackByName();
  }

  /** Takes the last deploy back if at least half of its hosts have left it, or an older version has rolled it back. */
  private addRollbackByName(): void {
    const { last } = this;
    if (last?.action !== "up") return;
    const left = [...this.hosts].flatMap(([name, { release }]) => {
      const { rolledBackFrom: from } = release;
      const change = this.changes.find(({ host, isUndone }) => host === name && isUndone);
      const id = from?.deploy ?? change?.id ?? "";
      const isLater = id >= last.id;
      return from && isLater && this.isConcerned({ id, commit: from.commit }, last) ? from : [];
    });
    const staying = [...this.hosts].filter(([name, { release }]) =>
      [this.releaseOn(name), { id: "", commit: release.previous?.commit ?? null }].some((one) =>
        this.isConcerned(one, last),
      ),
    );
    const first = left.find(({ ofFleet }) => ofFleet) ?? (left.length >= staying.length && left[0]);
    const rollback = first && this.rollback(first.ofFleet ?? first.at, null);
    if (rollback) this.all.push(rollback);
  }
}

function recordedOn(hosts: readonly HostRecord[]): Deploy[] {
  const all = hosts
    .flatMap(({ release }) => release.deploys ?? [])
    .sort((a, b) => a.id.localeCompare(b.id) || a.revision - b.revision);
  return [...new Map(all.map((one) => [one.id, one])).values()];
}
