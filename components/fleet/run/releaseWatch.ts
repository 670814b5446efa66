/**
 * Looks at the fleet before each further restart of a run, and at its end. A look finds new code that has proved bad
 * after the canary, and a `fleet rollback`, which needs no lock and so can come at any time.
 */

import { type Facts } from "../../host/facts";
import { type ProbeAgain } from "../../host/probe/types";
import { bringsNewCode } from "../../host/restart";
import { type Deploys } from "../deploys/deploys";
import { leads } from "../voters/leadership";
import { LateEvidence, type LateFinding } from "./lateEvidence";
import { restarts, type Task } from "./task";
import { type Trials } from "./trials";
import { rollbacksOn } from "./verdictSources";

/** A look asks the voters and this many of the workers that have switched last. The last look asks more. */
const WORKERS = 8;
const WORKERS_AT_END = 64;
/** A look asks this many voters about a rollback, since that may skip some. Without voters, it asks other hosts. */
const WITNESSES = 3;
/** An answer is good for this many seconds. The probes that check the quorum count too. */
const VALID_SECONDS = 3;

const seconds = (): number => performance.now() / 1000;

export class ReleaseWatch {
  /** Names a host that has recorded a rollback since the run began, once a look has found one. */
  rolledBackOn: string | undefined;
  private readonly evidence: LateEvidence | undefined;
  private readonly witnesses: readonly string[];
  private readonly knownRollbacks: readonly string[];
  private readonly askedAt = new Map<string, number>();
  private looking: Promise<unknown> = Promise.resolve();

  /** @param leader is undefined if the new code is not to be judged */
  constructor(
    private readonly tasks: readonly Task[],
    private readonly leader: string | undefined,
    private readonly trials: Trials,
    private readonly probeHosts: ProbeAgain,
    { evidence: { voters, hosts }, fleet }: Deploys,
  ) {
    const witnesses = voters.size > 0 ? voters : hosts;
    this.witnesses = [...witnesses.keys()];
    this.knownRollbacks = [...rollbacksOn(witnesses.values()), ...fleet.all.map(({ id }) => id)];
    if (leader === undefined) return;
    const before = new Map(tasks.map(({ name, facts }) => [name, facts]));
    this.evidence = new LateEvidence(leader, before, seconds(), this.witnesses);
    // The split that has stopped an earlier run stops this one too, for as long as it lasts.
    const host = trials.doubters.find((name) => name !== leader && leads(name, before.get(name)));
    if (host !== undefined) this.evidence.finding = { kind: "leads", host };
  }

  get finding(): LateFinding | undefined {
    return this.evidence?.finding;
  }

  /** Probes hosts for any purpose, and takes note of what they show. */
  readonly probe: ProbeAgain = async (names, scope) => {
    const began = seconds();
    const found = await this.probeHosts(names, scope);
    // What a host has shown before its switch says nothing about the new code.
    const current = names.filter((name) => (this.evidence?.switched.get(name) ?? 0) <= began);
    this.observe(new Map(current.map((name) => [name, found.get(name)])));
    return found;
  };

  observe(found: ReadonlyMap<string, Facts | undefined>): void {
    const [{ finding }, now] = [this, seconds()];
    for (const [name, facts] of found) {
      this.askedAt.set(name, now);
      if (this.hasNewRollback(name, facts)) this.rolledBackOn ??= name;
    }
    this.evidence?.observe(found, now);
    if (!finding && this.finding) this.trials.doubt(this.finding.host);
  }

  /** Records that the leader refuses all claims, as the check after its restart has found. */
  noteRefusals(): void {
    if (!this.evidence || this.leader === undefined || this.finding) return;
    this.evidence.finding = { kind: "refuses", host: this.leader };
    this.trials.doubt(this.leader);
  }

  beginTurn(task: Task): void {
    if (task.name === this.leader && restarts(task))
      this.evidence?.noteLeadersTurn(true, seconds());
  }

  endTurn(task: Task, hasSwitched: boolean): void {
    const { name, facts, activate } = task;
    if (!restarts(task)) return;
    if (name === this.leader) this.evidence?.noteLeadersTurn(false, seconds());
    if (!hasSwitched || !facts || !bringsNewCode(activate.spec, facts)) return;
    this.evidence?.switched.set(name, seconds());
    this.askedAt.delete(name);
  }

  /** Hosts whose turns come together share one look. A look that fails has found nothing. */
  async look({ isLast = false } = {}): Promise<void> {
    const ask = async (): Promise<void> => {
      const names = this.finding || this.rolledBackOn ? [] : this.dueHosts(isLast);
      if (names.length > 0) await this.probe(names, "daemon");
    };
    await (this.looking = this.looking.then(ask).catch(() => undefined));
  }

  /** Returns the hosts to ask now. The leader is asked together with any host that has the new code. */
  private dueHosts(isLast: boolean): string[] {
    const now = seconds();
    const isDue = (name: string) => now - (this.askedAt.get(name) ?? -Infinity) > VALID_SECONDS;
    const isVoter = (name: string) => this.tasks.some((one) => one.name === name && one.isVoter);
    const switched = [...(this.evidence?.switched.keys() ?? [])];
    const workers = switched.filter((name) => !isVoter(name));
    const withNewCode = [
      ...switched.filter(isVoter),
      ...workers.slice(isLast ? -WORKERS_AT_END : -WORKERS),
    ].filter(isDue);
    const leader = this.tasks.flatMap(({ name, facts }) =>
      name === this.leader && facts && withNewCode.length > 0 ? name : [],
    );
    const witnesses = this.witnesses.slice(0, WITNESSES).filter(isDue);
    return [...new Set([...withNewCode, ...leader, ...witnesses])];
  }

  private hasNewRollback(name: string, facts: Facts | undefined): boolean {
    const isNew = (id: string): boolean => !this.knownRollbacks.includes(id);
    return this.witnesses.includes(name) && rollbacksOn([facts]).some(isNew);
  }
}
