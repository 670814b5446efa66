/**
 * Two things stop a rollout from outside: new code that fails after its canary, and a `fleet rollback`, which takes no
 * lock. This probes some hosts for both, before each restart and at the end of the run.
 * Example: a colleague rolls back while w1 soaks. Before w2 restarts, a voter shows that rollback, and w2 is held.
 * Rules: components/fleet/rollout/README.md#failures-after-the-canary
 */

import { type Facts } from "../../host/facts";
import { type ProbeAgain } from "../../host/probe/types";
import { bringsNewCode } from "../../host/restart";
import { type Deploys } from "../deploys/deploys";
import { leads } from "../voters/leadership";
import { LateFailureDetector, type LateFailure } from "./lateFailure";
import { restarts, type Task } from "./task";
import { rollbacksOn } from "./verdictSources";
import { type VerdictTracker } from "./verdictTracker";

/** A check asks the voters with the new code, and this many of the workers that got it last. The final check asks more. */
const WORKERS = 8;
const WORKERS_AT_END = 64;
/** A check asks this many voters about a rollback, which may have missed one. Without voters, it asks other hosts. */
const ASKED_ABOUT_ROLLBACK = 3;
/** An answer is good for this many seconds. The probes that check the quorum count too. */
const VALID_SECONDS = 3;
/** A check that has begun while one voter returned serves the next one for this many seconds. */
const AHEAD_SECONDS = 1;

const seconds = (): number => performance.now() / 1000;

export class RolloutGuard {
  /** Names a host that has recorded a rollback since the run began, once a check has found one. */
  rolledBackOn: string | undefined;
  private readonly detector: LateFailureDetector | undefined;
  private readonly trustedHosts: readonly string[];
  private readonly knownRollbacks: readonly string[];
  private readonly askedAt = new Map<string, number>();
  /** The probes of daemons that are under way. Whoever asks a host meanwhile gets the same answer. */
  private readonly asking = new Map<string, ReturnType<ProbeAgain>>();
  /** The hosts whose `activate` is running. */
  private readonly inTurn = new Set<string>();
  private ahead?: { readonly began: number; readonly done: Promise<void> };

  /** @param leader is undefined if the new code is not to be judged */
  constructor(
    private readonly tasks: readonly Task[],
    private readonly leader: string | undefined,
    private readonly codeVerdicts: VerdictTracker,
    private readonly probeHosts: ProbeAgain,
    { hostReports: { voters, hosts }, fleet }: Deploys,
  ) {
    const trustedHosts = voters.size > 0 ? voters : hosts;
    this.trustedHosts = [...trustedHosts.keys()];
    this.knownRollbacks = [...rollbacksOn(trustedHosts.values()), ...fleet.all.map(({ id }) => id)];
    if (leader === undefined) return;
    const before = new Map(tasks.map(({ name, facts }) => [name, facts]));
    this.detector = new LateFailureDetector(leader, before, seconds(), this.trustedHosts);
    // A second leader that has stopped an earlier run stops this one too while it leads. Otherwise a retry would spread
    // the code.
    const host = codeVerdicts.hostsWithLateFailure.find(
      (name) => name !== leader && leads(name, before.get(name)),
    );
    if (host !== undefined) this.detector.lateFailure = { kind: "leads", host };
  }

  get lateFailure(): LateFailure | undefined {
    return this.detector?.lateFailure;
  }

  /** Probes hosts for any caller, and also examines the answers, which saves probes of its own. */
  readonly probe: ProbeAgain = async (names, scope) => {
    const began = seconds();
    const found = await (scope === "daemon" ? this.askDaemons(names) : this.probeHosts(names));
    // What a host has shown before its switch says nothing about the new code.
    const current = names.filter((name) => (this.detector?.switched.get(name) ?? 0) <= began);
    this.observe(new Map(current.map((name) => [name, found.get(name)])));
    return found;
  };

  private async askDaemons(names: readonly string[]): ReturnType<ProbeAgain> {
    const ask = (name: string): ReturnType<ProbeAgain> => {
      const answer = this.probeHosts([name], "daemon").finally(() => {
        if (this.asking.get(name) === answer) this.asking.delete(name);
      });
      return answer;
    };
    const answers = names.map((name) => this.asking.getOrInsertComputed(name, ask));
    return new Map((await Promise.all(answers)).flatMap((one) => [...one]));
  }

  observe(found: ReadonlyMap<string, Facts | undefined>): void {
    const [{ lateFailure }, now] = [this, seconds()];
    for (const [name, facts] of found) {
      this.askedAt.set(name, now);
      if (this.hasNewRollback(name, facts)) this.rolledBackOn ??= name;
    }
    this.detector?.observe(found, now);
    if (!lateFailure && this.lateFailure)
      this.codeVerdicts.recordLateFailure(this.lateFailure.host);
  }

  /** Records that the leader refuses all claims, as the check after its restart has found. */
  recordRefusals(): void {
    if (!this.detector || this.leader === undefined || this.lateFailure) return;
    this.detector.lateFailure = { kind: "refuses", host: this.leader };
    this.codeVerdicts.recordLateFailure(this.leader);
  }

  beginTurn(task: Task): void {
    this.inTurn.add(task.name);
    if (task.name === this.leader && restarts(task))
      this.detector?.recordLeadersTurn(true, seconds());
  }

  endTurn(task: Task, hasSwitched: boolean): void {
    const { name, facts, activate } = task;
    this.inTurn.delete(name);
    // A probe that is under way may have met the old daemon.
    this.asking.delete(name);
    if (!restarts(task)) return;
    if (name === this.leader) this.detector?.recordLeadersTurn(false, seconds());
    if (!hasSwitched || !facts || !bringsNewCode(activate.spec, facts)) return;
    this.detector?.switched.set(name, seconds());
    this.askedAt.delete(name);
  }

  /** Probes the hosts that are due. A check that fails stops nothing. */
  async checkFleet({ isLast = false, isVoter = false } = {}): Promise<void> {
    if (isVoter && this.ahead && seconds() - this.ahead.began < AHEAD_SECONDS)
      return this.ahead.done;
    const names = this.lateFailure || this.rolledBackOn ? [] : this.dueHosts(isLast);
    if (names.length > 0) await this.probe(names, "daemon").catch(() => undefined);
  }

  /** Begins the next voter's check while the run waits for a restarted voter's vote, so that it costs no round trip. */
  checkForNextVoter(): void {
    this.ahead = { began: seconds(), done: this.checkFleet() };
  }

  /** Returns the hosts to ask now. The leader is asked together with any host that has the new code. */
  private dueHosts(isLast: boolean): string[] {
    const now = seconds();
    const isDue = (name: string) => now - (this.askedAt.get(name) ?? -Infinity) > VALID_SECONDS;
    const isVoter = (name: string) => this.tasks.some((one) => one.name === name && one.isVoter);
    const switched = [...(this.detector?.switched.keys() ?? [])];
    const workers = switched.filter((name) => !isVoter(name));
    const withNewCode = [
      ...switched.filter(isVoter),
      ...workers.slice(isLast ? -WORKERS_AT_END : -WORKERS),
    ].filter(isDue);
    const leader = this.tasks.flatMap(({ name, facts }) =>
      name === this.leader && facts && withNewCode.length > 0 ? name : [],
    );
    // A host whose command is running would need a second login.
    const trustedHosts = this.trustedHosts
      .toSorted((a, b) => Number(this.inTurn.has(a)) - Number(this.inTurn.has(b)))
      .slice(0, ASKED_ABOUT_ROLLBACK)
      .filter(isDue);
    return [...new Set([...withNewCode, ...leader, ...trustedHosts])];
  }

  private hasNewRollback(name: string, facts: Facts | undefined): boolean {
    const isNew = (id: string): boolean => !this.knownRollbacks.includes(id);
    return this.trustedHosts.includes(name) && rollbacksOn([facts]).some(isNew);
  }
}
