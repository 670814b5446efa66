/**
 * Judges the team's commands by what the operator asked for and was told, and by what the hosts run. It reads none of
 * the product's records. Its rules are these:
 * 1. The pin is the last commit that was asked for and not taken back. Code stays withdrawn until a run asks for it
 *    again, and is then untried.
 * 2. No job begins on withdrawn code, or on old code once the leader has the new, unless a screen has said so.
 * 3. Exit code 0 means that the wish is met, or will be, or that the missing command was printed.
 */

import { type TeamFleet, type Version } from "./fleet";
import { MAC } from "./mac";
import { type Ended, type Project, type Run } from "./project";
import { Promises } from "./promises";
import { commandsIn, includes, statementsIn } from "./screen";
import { Wishes } from "./wishes";

type Words = readonly string[];
type Versions = ReadonlyMap<string, Version | undefined>;

export class Oracle {
  readonly wishes: Wishes;
  private readonly promises: Promises;
  /** This code was withdrawn and asked for again, and no canary has passed it since. */
  private readonly untried = new Set<string>();
  private readonly rejected = new Set<string>();
  private readonly sentBack = new Set<string>();
  private seen: Versions;
  private judgedJobs = 0;

  constructor(
    private readonly fleet: TeamFleet,
    private readonly project: Project,
  ) {
    this.wishes = new Wishes(fleet.commits, project.pin);
    this.promises = new Promises(fleet, this.wishes);
    this.seen = this.versions();
  }

  /** Call this before a command, and the returned function after it. */
  watch(words: Words): (ended: Ended) => string[] {
    const { wishes, promises, project } = this;
    const [pin, before, wanted] = [project.pin, this.versions(), wishes.wanted];
    const [verb, name = "--"] = words;
    const named = verb !== "deploy" && !name.startsWith("--") ? name : undefined;
    return (ended) => {
      // These jobs began while the command waited, and so before it had changed the wish.
      const faults = [...this.judgeJobs(), ...ended.runs.flatMap((run) => this.follow(run))];
      if (verb === "rollback" && !named) faults.push(...this.afterRollback(pin));
      else faults.push(...this.afterOthers(words, pin, before, ended));
      const isNewWish = !wishes.isSame(wanted, wishes.wanted);
      if (isNewWish) promises.forget();
      if (isNewWish) this.sentBack.clear();
      if (verb !== "deploy" || ended.runs.length > 0)
        for (const [host, statement] of statementsIn(ended.text)) promises.hear(host, statement);
      const included = this.fleet.names.filter((host) =>
        named ? host === named : includes(words, host),
      );
      for (const host of this.fleet.names)
        if (isNewWish && !included.includes(host)) promises.leftOut.add(host);
      if (ended.runs.length > 0) for (const host of included) promises.leftOut.delete(host);
      if (verb === "rollback" && named) this.sendBack(named);
      const unmet = ended.code === 0 ? included.filter((host) => !this.isMet(words, host)) : [];
      const unsaid = unmet.filter((host) => !this.isProvidedFor(host, ended));
      if (unsaid.length > 0)
        faults.push(`exit code 0 although the wish is unmet: ${unsaid.join()}`);
      if (ended.code === 2) faults.push("a command is refused as wrong usage: see its error");
      return [...faults, ...this.look()];
    };
  }

  /** Judges what the hosts have done since the last look. */
  look(): string[] {
    const [before, now] = [this.seen, (this.seen = this.versions())];
    const returned = [...now].filter(
      ([host, runs]) =>
        runs && this.wishes.isWithdrawn(runs) && !this.wishes.hasSameCode(before.get(host), runs),
    );
    return [...returned.map(([host]) => `withdrawn code returns: ${host}`), ...this.judgeJobs()];
  }

  /** Call this once every job has ended, and the workers have had the time to switch. */
  brokenPromises(): string[] {
    const { fleet, wishes } = this;
    if (!wishes.isSame(fleet.versionOn(MAC), wishes.wanted)) return [];
    return fleet.workers
      .filter((host) => this.promises.willSwitch(host) && !fleet.broken.has(host))
      .filter((host) => !this.promises.leftOut.has(host))
      .filter((host) => !wishes.isSame(fleet.versionOn(host), wishes.wanted))
      .map((host) => `a promised switch does not happen: ${host}`);
  }

  private versions(): Versions {
    return new Map(this.fleet.names.map((host) => [host, this.fleet.versionOn(host)]));
  }

  private judgeJobs(): string[] {
    const jobs = this.fleet.jobs.slice(this.judgedJobs);
    this.judgedJobs += jobs.length;
    return jobs.flatMap((job) => this.promises.judge(job, this.project.pin));
  }

  /** Learns from one run what has become of its code. */
  private follow({ asked, activations }: Run): string[] {
    const { commits } = this.fleet;
    const code = commits.codeOf(asked.commit);
    if (this.wishes.withdrawn.delete(code)) this.untried.add(code);
    return activations.flatMap(({ host, from, isSoaked, outcome }) => {
      if (from === undefined || commits.codeOf(from) === code) return [];
      if (outcome === "rolled-back") this.rejected.add(code);
      if (outcome !== "ok") return [];
      if (isSoaked) for (const set of [this.untried, this.rejected]) set.delete(code);
      return this.untried.has(code) ? [`withdrawn code returns without a canary: ${host}`] : [];
    });
  }

  private afterRollback(before: Version): string[] {
    const { wishes, fleet } = this;
    const isRejected = this.rejected.has(fleet.commits.codeOf(before.commit));
    const targets = wishes.targets(!wishes.isSame(before, wishes.wanted) && !isRejected);
    const [usual = wishes.wanted] = targets;
    const { commit } = this.project.pin;
    // Without a deploy to take back, the pin may stay as it is.
    if (usual === wishes.wanted && commit === before.commit) return [];
    const target = targets.find((one) => one.commit === commit);
    wishes.rolledBack(target ?? usual);
    return target ? [] : [wrongPin("a rollback", commit, usual.commit)];
  }

  private afterOthers(words: Words, old: Version, before: Versions, ended: Ended): string[] {
    const { fleet, project } = this;
    const [verb, ref = ""] = words;
    const commit = (verb === "deploy" ? fleet.commits.find(ref) : undefined) ?? old.commit;
    const asked = { ...old, commit };
    const isAsked = (one?: Version) => one?.commit === commit && one.step === asked.step;
    const hasArrived = [...before].some(
      ([host, ran]) => ran && !isAsked(ran) && isAsked(fleet.versionOn(host)),
    );
    if (hasArrived && ended.runs.length > 0) this.wishes.deployed(asked);
    const attempts = ended.runs.flatMap((run) => (isAsked(run.asked) ? run.activations : []));
    const isRejected = attempts.some(({ outcome }) => outcome === "rolled-back");
    const pinned = project.pin.commit;
    const right = hasArrived ? [commit] : isRejected ? [old.commit] : [commit, old.commit];
    if (!right.includes(pinned))
      return [wrongPin(isRejected ? "a rejection" : "a deploy", pinned, right[0] ?? "")];
    const hasFailed = isRejected || attempts.some(({ outcome }) => outcome === "failed");
    const ships = ([first, second = ""]: Words) => first === "deploy" && commit.startsWith(second);
    return pinned === commit || hasFailed || commandsIn(ended.text).some(ships)
      ? []
      : [
          `a deploy is dropped: no host has tried commit ${parseInt(commit)}, and no command ships it`,
        ];
  }

  private sendBack(host: string): void {
    const { fleet, wishes, sentBack } = this;
    this.promises.leftOut.add(host);
    sentBack.add(host);
    const staying = fleet.names.filter(
      (one) => !sentBack.has(one) && wishes.isSame(fleet.versionOn(one), wishes.wanted),
    );
    if (sentBack.size >= staying.length) wishes.doubt();
  }

  private isMet([verb, name = ""]: Words, host: string): boolean {
    const { fleet, wishes } = this;
    const runs = fleet.versionOn(host);
    if (verb === "up") return wishes.isSame(runs, this.project.pin);
    if (verb === "deploy")
      return wishes.isSame(runs, { ...this.project.pin, commit: fleet.commits.find(name) ?? "" });
    if (verb === "rollback" && name === host)
      return wishes.isRolledBack || !wishes.isSame(runs, wishes.wanted);
    // A host without a release has nothing to take back.
    return !runs || wishes.isSame(runs, wishes.wanted);
  }

  /** Returns whether the host changes by itself, or by a command on this screen. */
  private isProvidedFor(host: string, { text }: Ended): boolean {
    const reaches = (words: Words) =>
      words[0] === "install" ? words[1] === host : includes(words, host);
    return this.promises.willSwitch(host) || commandsIn(text).some(reaches);
  }
}

const wrongPin = (after: string, pinned: string, right: string): string =>
  `the pin is wrong after ${after}: it is commit ${parseInt(pinned)}, and not ${parseInt(right)}`;
