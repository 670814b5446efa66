/**
 * Every host records deploys, and the records may differ. This builds the fleet's history from those of the voters. A
 * worker's records are added only to its own history, so that one worker cannot decide what other hosts run. Pure.
 * Example: B went to all hosts, and C only to w1. The fleet's history ends with B, and w1's with C.
 * Rules: components/fleet/deploys/README.md#the-record
 */

import { type Facts } from "../../host/facts";
import { hasSameCode } from "../../host/facts/daemonCode";
import { type Deploy, goesBack, type WantedRelease } from "../../host/facts/deploys";
import { type CodeVerdict } from "../../host/facts/verdicts";
import { groupBy } from "../../shared/groupBy";
import { compareText, mostCommon } from "../../shared/order";
import { type HostReports } from "../voters/hostReports";
import { History, type KnownCode } from "./history";
import { movesWithoutRestart, runningCommit } from "./hostRecord";
import { type UnrecordedChange, unrecordedChanges, withChange } from "./unrecorded";
import { currentVerdicts } from "./verdicts";

/** A worker's record that is further in the future than this is damaged, and no deploy. */
const CLOCK_MILLISECONDS = 86_400_000;

/** Has what a run knows from its stack. A rollback reads no stack, and has none of this. */
export interface Knowledge {
  readonly verdicts?: readonly CodeVerdict[];
  /** The run's commit, with which the hosts have compared their code. */
  readonly commit?: string | null;
  /** Has the commit that each host ran at the end of the last run. */
  readonly stored?: Readonly<Record<string, { readonly commit?: string | null }>>;
}

export class Deploys {
  readonly fleet: History;
  private readonly changes: ReadonlyMap<string, UnrecordedChange>;
  private readonly views = new Map<string, History>();

  constructor(
    readonly hostReports: HostReports,
    private readonly knowledge: Knowledge = {},
    /** A rollback that the hosts have not recorded yet. */
    planned?: Deploy,
  ) {
    this.changes = unrecordedChanges(new Map([...hostReports.voters, ...hostReports.hosts]));
    this.fleet = this.fleetHistory().with(planned ? [planned] : []);
  }

  /** Returns the deploys as they will be once this rollback has begun. */
  after(rollback: Deploy): Deploys {
    return new Deploys(this.hostReports, this.knowledge, rollback);
  }

  /** Returns the fleet's history with one host's own records. It may decide only about that host. */
  on(name: string): History {
    const view = this.views.get(name) ?? this.hostHistory(name);
    this.views.set(name, view);
    return view;
  }

  /** Returns the release that a host runs. */
  releaseOn(name: string): WantedRelease {
    const [facts, change] = [this.hostReports.hosts.get(name), this.changes.get(name)];
    const id = facts?.release.deploy ?? (change?.isUndone === false ? change.id : "");
    return { id, commit: facts ? runningCommit(facts) : null };
  }

  runsWithdrawnCode(name: string): boolean {
    return this.on(name).isWithdrawnCode(this.releaseOn(name).commit);
  }

  /** Returns whether a host was told of the release, and has not got it. */
  hasMissed(name: string, { id }: WantedRelease): boolean {
    const told = this.hostReports.hosts.get(name)?.release.deploys ?? [];
    return this.releaseOn(name).id < id && told.some((one) => one.id === id);
  }

  /**
   * Returns the release that most voters run, which a rollback of the next deploy returns to. A trial on a few hosts must
   * not become that target. Without a majority, or if its release was withdrawn, it is the one that most voters had last.
   */
  get ofMostVoters(): WantedRelease {
    const { fleet, hostReports } = this;
    const { last } = fleet;
    if (last && !hostReports.hasVoters) return last.to;
    const commit = this.commitOfMost();
    if (!last) return { id: "", commit: commit ?? null };
    if (commit === undefined || fleet.isWithdrawnCode(commit))
      return goesBack(last) ? last.to : last.from;
    const brought = fleet.all.filter(({ to }) => fleet.isSameCode(to.commit, commit)).at(-1);
    return brought?.to ?? { id: "", commit };
  }

  /**
   * Returns the last deploy of a host that is not among the voters' deploys, and is later than the given one. The host
   * runs it, waits for it, or was rolled back from it by name.
   */
  laterDeployOn(name: string, than: string): Deploy | undefined {
    const [view, facts] = [this.on(name), this.hostReports.hosts.get(name)];
    const own = view.all.filter(({ id, action }) => action === "up" && !this.fleet.find(id)).at(-1);
    if (!facts || !own || own.id <= than) return undefined;
    // A host that has only got the voters' code has no deploy of its own to take back.
    const isCatchingUp =
      view.changesCode(own) && view.isSameCode(own.to.commit, this.ofMostVoters.commit);
    const awaited = { id: facts.pendingSwitch?.deploy ?? "", commit: null };
    const releases = [this.releaseOn(name), awaited, this.rolledBackFromOn(name)];
    const hasIt = releases.some((one) => one && (one.id === own.id || view.isAffectedBy(one, own)));
    return hasIt && !isCatchingUp ? own : undefined;
  }

  /** Returns whether a host has a later deploy of its own, which nobody has taken back. */
  keepsLaterDeploy(name: string, than: string): boolean {
    const own = this.laterDeployOn(name, than);
    return (
      !!own && !this.on(name).isWithdrawn(own.to) && this.rolledBackFromOn(name)?.id !== own.id
    );
  }

  /**
   * Returns the commit that most voters run. A silent voter counts with its stored commit, or else with that of the last
   * deploy for all voters. Otherwise one voter with a trial would be the majority while the others are down.
   */
  private commitOfMost(): string | null | undefined {
    const { hostReports, fleet } = this;
    const likely = hostReports.hasVoters
      ? fleet.last?.isTrial
        ? fleet.last.from
        : fleet.last?.to
      : undefined;
    const stored = hostReports.silentVoters.flatMap(
      (one) => this.knowledge.stored?.[one]?.commit ?? likely?.commit ?? [],
    );
    const commits = [...hostReports.onMost(runningCommit), ...stored];
    const isUsual = (commit: string | null): boolean =>
      hostReports.hasVoters
        ? commits.filter((one) => fleet.isSameCode(one, commit)).length * 2 > commits.length
        : hostReports.onMost((facts) => runningCommit(facts) === commit || undefined).length > 0;
    return [...new Set(commits)].find(isUsual);
  }

  /** Returns the release from which a host was rolled back, if that was its last change. */
  private rolledBackFromOn(name: string): WantedRelease | undefined {
    const left = this.hostReports.hosts.get(name)?.release.rolledBackFrom;
    const id = left?.deploy ?? this.changes.get(name)?.id ?? "";
    return left ? { id, commit: left.commit } : undefined;
  }

  private fleetHistory(): History {
    const { hostReports, knowledge } = this;
    const recorded = hostReports.agreed(({ release }) => release.deploys ?? []);
    const code = knownCode(
      [
        ...(knowledge.verdicts ?? []),
        ...hostReports.agreed(({ release }) => release.verdicts ?? []),
      ],
      hostReports.agreed((facts) => this.sameCodeOn(facts)),
    );
    const changes = hostReports
      .agreed((_, name) => [this.changes.get(name) ?? []].flat())
      .sort((a, b) => compareText(a.id, b.id));
    return changes.reduce(
      (history, change) => this.withRollbackByName(withChange(history, change, changes)),
      this.withRollbackByName(this.withTrueTarget(new History(recorded, code))),
    );
  }

  /**
   * Corrects the release before the last deploy, because the voters, or else most hosts, know what they ran. Version
   * 0.11.0 may have recorded a trial on a worker there. A run that sees neither a voter nor most hosts records no commit,
   * as when the only voter is a Mac with a sudo password. Its rollback would then leave the bad commit pinned.
   */
  private withTrueTarget(history: History): History {
    const { lastOfVoters: last, all, code } = history;
    if (last?.action !== "up") return history;
    const isUnknown = last.from.commit === null && last.to.commit !== null;
    if (!isUnknown && (!last.from.id || history.find(last.from.id))) return history;
    const ranBefore = ({ release }: Facts, name: string): string[] => {
      const running = this.releaseOn(name);
      const commit = (history.isAffectedBy(running, last) ? release.previous : running)?.commit;
      return commit ? [commit] : [];
    };
    const { hostReports } = this;
    const commits = hostReports.hasVoters
      ? [...hostReports.voters].flatMap(([name, facts]) => ranBefore(facts, name))
      : hostReports.agreed((facts, name) => (isUnknown ? ranBefore(facts, name) : []));
    const commit = mostCommon(commits) ?? null;
    if (history.isSameCode(commit, isUnknown ? last.to.commit : last.from.commit)) return history;
    const brought = all.filter(({ id, to }) => id < last.id && to.commit === commit).at(-1);
    const mended = { ...last, from: brought?.to ?? { id: "", commit } };
    return new History([...all, mended], code);
  }

  /** Takes the last deploy back if most voters have left it by name, or an older version has rolled the fleet back. */
  private withRollbackByName(history: History): History {
    const { hostReports } = this;
    const { last } = history;
    if (last?.action !== "up") return history;
    const leaving = ({ release }: Facts, name: string) => {
      const left = this.rolledBackFromOn(name);
      const hasLeft = left && left.id >= last.id && history.isAffectedBy(left, last);
      return (hasLeft && release.rolledBackFrom) || undefined;
    };
    const [time] = [
      ...hostReports.agreed((facts, name) => [leaving(facts, name)?.ofFleet ?? []].flat()),
      ...hostReports.onMost((facts, name) => leaving(facts, name)?.at).sort(),
    ];
    const rollback = time === undefined ? undefined : history.rollback(time, null);
    return history.with(rollback ? [rollback] : []);
  }

  private hostHistory(name: string): History {
    const { fleet } = this;
    const [facts, change] = [this.hostReports.hosts.get(name), this.changes.get(name)];
    if (!facts || this.hostReports.voters.has(name)) return fleet;
    const isPlausible = ({ id }: { readonly id: string }): boolean =>
      Date.parse(id) < Date.now() + CLOCK_MILLISECONDS;
    const code = {
      verdicts: [...fleet.code.verdicts, ...(facts.release.verdicts ?? [])],
      sameCode: [...fleet.code.sameCode, ...this.sameCodeOn(facts)],
    };
    const recorded = new History(fleet.all, code).with(
      (facts.release.deploys ?? []).filter(isPlausible),
    );
    // A change counts only if it is later than the last record. The rollback that has undone it would hide it, so it is
    // left out here.
    const earlier = new History(
      recorded.all.filter((one) => !(one.ofWorkers && change && one.id > change.id)),
      recorded.code,
    );
    const unrecorded =
      change && isPlausible(change) ? withChange(earlier, change, [change]).all : [];
    return this.withOwnWithdrawals(recorded.with(unrecorded));
  }

  /**
   * Makes each rollback of workers name the deploy that it has taken from this host. That is the deploy which the rollback
   * names, or else the host's trial of other code before it.
   */
  private withOwnWithdrawals(view: History): History {
    const all = view.all.map((one, index) => {
      const before = view.all
        .slice(0, index)
        .filter(({ id }) => id <= one.from.id)
        .at(-1);
      if (!one.ofWorkers || before?.action !== "up" || this.fleet.find(before.id)) return one;
      const isTaken =
        before.id === one.from.id || !view.isSameCode(before.to.commit, one.to.commit);
      return isTaken ? { ...one, from: before.to } : one;
    });
    return new History(all, view.code);
  }

  private sameCodeOn(facts: Facts): string[][] {
    const [wanted, running] = [this.knowledge.commit, runningCommit(facts)];
    const isSame = wanted && running && hasSameCode(facts);
    return [...movesWithoutRestart(facts), ...(isSame ? [[wanted, running]] : [])];
  }
}

function knownCode(recorded: readonly CodeVerdict[], groups: readonly string[][]): KnownCode {
  const verdicts = currentVerdicts(recorded);
  const byContent = groupBy(
    verdicts.filter(({ content }) => content),
    ({ content = "" }) => content,
    (_, alike) => alike.flatMap(({ commit }) => commit ?? []),
  );
  return { verdicts, sameCode: [...groups, ...byContent] };
}
