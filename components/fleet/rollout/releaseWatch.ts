/** Asks the hosts that have got new code in this run how they do: before each further restart, and at the end. */

import { type Facts } from "../../host/facts";
import { type ProbeAgain } from "../../host/probe/types";
import { bringsNewCode } from "../../host/restart";
import { leads } from "../leader/leadership";
import { restarts, type Task } from "../run/task";
import { LateEvidence, type LateFinding } from "./lateEvidence";
import { type Trials } from "./trials";

/** A look asks the voters and this many of the workers that have switched last. The last look asks more. */
const WORKERS = 8;
const WORKERS_AT_END = 64;
/** An answer is good for this many seconds. The probes that check the quorum count too. */
const VALID_SECONDS = 3;

const seconds = (): number => performance.now() / 1000;

export class ReleaseWatch {
  private readonly evidence: LateEvidence;
  private readonly askedAt = new Map<string, number>();
  private looking: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly tasks: readonly Task[],
    private readonly leader: string,
    private readonly trials: Trials,
    private readonly probeHosts: ProbeAgain,
  ) {
    const before = new Map(tasks.map(({ name, facts }) => [name, facts]));
    this.evidence = new LateEvidence(leader, before, seconds());
    // The split that has stopped an earlier run stops this one too, for as long as it lasts.
    const host = trials.doubters.find((name) => name !== leader && leads(name, before.get(name)));
    if (host !== undefined) this.evidence.finding = { kind: "leads", host };
  }

  get finding(): LateFinding | undefined {
    return this.evidence.finding;
  }

  /** Probes hosts for any purpose, and takes note of what they show. */
  readonly probe: ProbeAgain = async (names, scope) => {
    const began = seconds();
    const found = await this.probeHosts(names, scope);
    // What a host has shown before its switch says nothing about the new code.
    const current = names.filter((name) => (this.evidence.switched.get(name) ?? 0) <= began);
    this.observe(new Map(current.map((name) => [name, found.get(name)])));
    return found;
  };

  observe(found: ReadonlyMap<string, Facts | undefined>): void {
    const [{ finding }, now] = [this, seconds()];
    for (const name of found.keys()) this.askedAt.set(name, now);
    this.evidence.observe(found, now);
    if (!finding && this.finding) this.trials.doubt(this.finding.host);
  }

  /** Takes the leader's refusals as evidence, which its own watch has seen. */
  noteRefusals(): void {
    if (this.finding) return;
    this.evidence.finding = { kind: "refuses", host: this.leader };
    this.trials.doubt(this.leader);
  }

  beginTurn(task: Task): void {
    if (task.name === this.leader && restarts(task)) this.evidence.noteLeadersTurn(true, seconds());
  }

  endTurn(task: Task, hasSwitched: boolean): void {
    const { name, facts, activate } = task;
    if (!restarts(task)) return;
    if (name === this.leader) this.evidence.noteLeadersTurn(false, seconds());
    if (!hasSwitched || !facts || !bringsNewCode(activate.spec, facts)) return;
    this.evidence.switched.set(name, seconds());
    this.askedAt.delete(name);
  }

  /** Hosts whose turns come together share one look. */
  async look({ isLast = false } = {}): Promise<void> {
    const ask = async (): Promise<void> => {
      const switched = [...this.evidence.switched.keys()];
      const isVoter = (name: string) => this.tasks.some((one) => one.name === name && one.isVoter);
      const workers = switched.filter((name) => !isVoter(name));
      const chosen = [
        ...switched.filter(isVoter),
        ...workers.slice(isLast ? -WORKERS_AT_END : -WORKERS),
      ];
      const now = seconds();
      const due = chosen.filter(
        (name) => now - (this.askedAt.get(name) ?? -Infinity) > VALID_SECONDS,
      );
      const hasLeader = this.tasks.some(({ name, facts }) => name === this.leader && facts);
      if (due.length > 0 && !this.finding)
        await this.probe([...new Set([...due, ...(hasLeader ? [this.leader] : [])])], "daemon");
    };
    await (this.looking = this.looking.then(ask));
  }
}
