/**
 * New code can pass its canary and still fail later: a follower makes itself leader, or the leader refuses all claims.
 * This finds such a late failure in the probes of a run. Pure.
 * Example: h2 gets the new code and begins to lead, while h1 still does. Had h1 been down for a minute, it would be
 * excused.
 * Rules: components/fleet/rollout/README.md#failures-after-the-canary
 */

import { type Facts } from "../../host/facts";
import { follows, leads } from "../voters/leadership";
import { isAlive, isSeenAlive } from "../voters/quorum";
import { describeRefusals, keepsFailing } from "../work/activity";

/** A good daemon may take the role itself after it has had no leader for this long. */
const LEADERLESS_SECONDS = 60;

export interface LateFailure {
  readonly kind: "leads" | "refuses";
  readonly host: string;
}

export class LateFailureDetector {
  lateFailure: LateFailure | undefined;
  /** Says for each host when it got the new code, in the order of their turns. */
  readonly switched = new Map<string, number>();
  /** These hosts were elected while the leader was away, so their leading is no fault of the code. */
  private readonly elected = new Set<string>();
  /** Has the periods in which the planned leader did not lead, or is not known to have. An open one ends at Infinity. */
  private readonly absences: { from: number; until: number }[] = [];
  private isLeaderUp = true;
  private isLeadersTurn = false;

  /**
   * @param before the facts from the start of the run. All times are seconds on one clock.
   * @param trustedHosts the hosts whose word counts about a leader that cannot be probed
   */
  constructor(
    private readonly leader: string,
    private readonly before: ReadonlyMap<string, Facts | undefined>,
    start: number,
    private readonly trustedHosts: readonly string[] = [...before.keys()],
  ) {
    this.recordLeaderState(before, start);
  }

  /** The leader counts as away from the start of its turn, until it is seen to lead after that turn. */
  recordLeadersTurn(isRunning: boolean, now: number): void {
    this.isLeadersTurn = isRunning;
    this.leaderLeaves(now);
  }

  private leaderLeaves(now: number): void {
    if (this.absences.at(-1)?.until !== Infinity)
      this.absences.push({ from: now, until: Infinity });
  }

  observe(found: ReadonlyMap<string, Facts | undefined>, now: number): void {
    // A second leader may have deposed the first. If the absence that this probe shows counted, it would excuse itself.
    const isAway = (name: string) =>
      this.longestAbsence(this.switched.get(name) ?? now, now) >= LEADERLESS_SECONDS;
    const newLeaders = [...found].filter(([name, facts]) => this.hasBegunToLead(name, facts));
    const mayBeElected = newLeaders.filter(
      ([, facts]) => (facts?.health?.uptimeSeconds ?? Infinity) >= LEADERLESS_SECONDS,
    );
    const excused = mayBeElected.filter(([name]) => isAway(name));
    this.recordLeaderState(found, now);
    for (const one of newLeaders) {
      if (excused.includes(one) || (!this.isLeaderUp && mayBeElected.includes(one)))
        this.elected.add(one[0]);
      // If the leader seems down, only its probe may have failed. A later check then judges this host.
      else if (this.isLeaderUp) this.lateFailure ??= { kind: "leads", host: one[0] };
    }
    if (this.refusesAnew(found.get(this.leader)))
      this.lateFailure ??= { kind: "refuses", host: this.leader };
  }

  /** Returns whether a host that followed the leader has the new code, and leads. */
  private hasBegunToLead(name: string, facts: Facts | undefined): boolean {
    if (name === this.leader || !this.switched.has(name) || this.elected.has(name)) return false;
    return follows(name, this.before.get(name)) === this.leader && leads(name, facts);
  }

  /**
   * Returns whether the leader refuses all claims since it has the new code. Refusals from before are not that code's
   * fault.
   */
  private refusesAnew(facts: Facts | undefined): boolean {
    const earlier = this.before.get(this.leader)?.paths?.activity?.claims;
    if (!facts || !this.switched.has(this.leader) || (earlier && keepsFailing(earlier)))
      return false;
    // A probe of the daemon alone does not say which hosts its queue does not know.
    const { refusedWork = [] } = this.before.get(this.leader) ?? {};
    return describeRefusals({ ...facts, refusedWork }) !== undefined;
  }

  private recordLeaderState(found: ReadonlyMap<string, Facts | undefined>, now: number): void {
    const { leader } = this;
    if (this.isLeadersTurn) return;
    const own = found.get(leader);
    const reports = new Map([...found].filter(([name]) => this.trustedHosts.includes(name)));
    const isProbed = this.before.get(leader) !== undefined;
    if (isProbed ? !found.has(leader) : !reports.values().some(Boolean)) return;
    this.isLeaderUp = own ? isAlive(leader, own) : !isProbed && isSeenAlive(leader, reports);
    const last = this.absences.at(-1);
    if (!this.isLeaderUp || (own && !leads(leader, own))) this.leaderLeaves(now);
    else if (last?.until === Infinity) last.until = now;
  }

  private longestAbsence(since: number, now: number): number {
    const lengths = this.absences.map(
      ({ from, until }) => Math.min(until, now) - Math.max(from, since),
    );
    return Math.max(0, ...lengths);
  }
}
