/**
 * Keeps the quorum during restarts: it says whether a voter may be stopped now, and waits until it has returned.
 * Example: h3 is off, so h2 may not restart, because only h1 of three voters would be left.
 * Rules: components/fleet/rollout/README.md#when-a-voter-counts
 */

import { type Facts } from "../../host/facts";
import { type ProbeAgain } from "../../host/probe/types";
import {
  counts,
  hasMet,
  isAlive,
  isSeenAlive,
  misnamedAmong,
  votesOf,
  whyNotDown,
} from "../voters/quorum";
import { type VoterStep } from "../voters/voterStep";

export interface QuorumGuardOptions {
  readonly allowQuorumLoss: boolean;
  /** The number of votes that make a majority: floor(declared / 2) + 1. */
  readonly quorum: number;
  readonly voterReturnMilliseconds: number;
  /** Voters that cannot be probed, and are judged by what the others see. @default none */
  readonly selfManaged?: readonly string[];
  /** Probes voters again, just before and after a restart. */
  readonly probe: ProbeAgain;
}

export interface VoterCount {
  readonly alive: readonly string[];
  readonly missing: readonly string[];
  /** The number of live voters beyond the quorum. */
  readonly spare: number;
}

const POLL_MS = 500;
/** A restarted daemon usually meets its peers within a moment, so the pauses of that wait begin at this, and double. */
const FIRST_POLL_MS = 50;
/** The voters of a group are checked at the same moment. They share a poll that has begun at most this long ago. */
const SHARED_POLL_MS = 100;
/** A voter may be silent for this long before it counts as down. */
const TIMEOUT_MS = 30_000;

export class QuorumGuard {
  /** The voters that can be probed. */
  private readonly names: readonly string[];
  private readonly selfManaged: readonly string[];
  /**
   * Voters that the run's own probe did not reach. Dialling a dead host takes seconds before and after every restart,
   * so they are dialled again only if their vote could change the answer.
   */
  private readonly unreachable: Set<string>;
  private readonly uncounted = new Set<string>();
  /** The voters whose turn has begun. A daemon that is stopping still answers, so no other may rely on its vote. */
  private readonly stopping = new Set<string>();
  private pending?: { readonly began: number; readonly facts: ReturnType<ProbeAgain> };
  /**
   * The answers that have ended a voter's turn or formed a group. The next voter's check follows without any wait, and
   * uses them too. They are dropped as soon as the process waits for anything.
   */
  private justSeen?: ReadonlyMap<string, Facts>;

  /**
   * Begins to watch the voters.
   * @param voters each with the probe's facts, which are undefined if it was not reached
   */
  constructor(
    voters: readonly { readonly name: string; readonly facts: Facts | undefined }[],
    private readonly options: QuorumGuardOptions,
  ) {
    this.selfManaged = options.selfManaged ?? [];
    const probed = voters.filter(({ name }) => !this.selfManaged.includes(name));
    this.names = probed.map(({ name }) => name);
    this.unreachable = new Set(probed.flatMap(({ name, facts }) => (facts ? [] : [name])));
  }

  /**
   * Checks the voters just before one is stopped. A busy host answers late, so if the decision depends on a voter that
   * does not answer or cannot be reached, it is probed again for a while before it counts as down.
   * @returns undefined if the voter may be stopped
   */
  async whyRefused(name: string): Promise<string | undefined> {
    const { allowQuorumLoss, quorum, voterReturnMilliseconds } = this.options;
    const end =
      performance.now() + (allowQuorumLoss ? 0 : Math.min(TIMEOUT_MS, voterReturnMilliseconds));
    let skipsUnreachable = this.unreachable.size > 0;
    for (;;) {
      const facts = await (skipsUnreachable || this.unreachable.size === 0
        ? this.sharedPoll()
        : this.poll(false));
      const { alive, silent, unknown } = votesOf(
        [...this.names, ...this.selfManaged],
        facts,
        this.selfManaged,
      );
      const isOver = performance.now() >= end;
      const doubtful = new Set([...unknown, ...(isOver ? [] : silent)]);
      const others = [...this.stopping].filter((voter) => voter !== name);
      const unreliable = [...this.uncounted, ...others];
      const refusal = whyNotDown(name, {
        alive: new Set([...alive].filter((voter) => !unreliable.includes(voter))),
        doubtful: new Set([...doubtful, ...unreliable]),
        misnamed: misnamedAmong(this.names, facts),
        quorum,
      });
      if (refusal === undefined) return undefined;
      if (skipsUnreachable) {
        // A voter that returned after the probe counts again.
        skipsUnreachable = false;
        continue;
      }
      if (doubtful.size === 0 || isOver) return refusal;
      await pause(POLL_MS);
    }
  }

  /** Probes the voters, and counts those that answer now. */
  async count(): Promise<VoterCount> {
    const voters = [...this.names, ...this.selfManaged];
    const facts = this.justSeen ?? this.passOn(await this.poll(true));
    const votes = votesOf(voters, facts, this.selfManaged);
    const alive = [...votes.alive].filter((voter) => !this.uncounted.has(voter));
    const missing = voters.filter((voter) => !alive.includes(voter));
    return { alive, missing, spare: alive.length - this.options.quorum };
  }

  /** Runs a voter's turn, during which its vote does not count for the other voters of its group. */
  whileStopping<Result>(name: string, turn: () => Promise<Result>): Promise<Result> {
    this.stopping.add(name);
    return turn().finally(() => this.stopping.delete(name));
  }

  /** Returns the step for the voters that can be probed, with the votes of live self-managed ones already counted. */
  async withoutSelfManaged(step: VoterStep): Promise<VoterStep> {
    const unprobed = step.granting.filter((name) => this.selfManaged.includes(name));
    if (unprobed.length === 0) return step;
    const facts = await this.poll(true);
    const up = unprobed.filter((name) => isSeenAlive(name, facts));
    const granting = step.granting.filter((name) => !up.includes(name));
    return { ...step, granting, needed: Math.max(0, step.needed - up.length) };
  }

  /** Stops counting a voter whose turn has failed. Its agent may still restart it, just when another voter is down. */
  stopCounting(name: string): void {
    this.uncounted.add(name);
  }

  /** Waits until the node has exchanged heartbeats with every other live voter since its start, and each counts it as alive. */
  async waitUntilCounted(name: string): Promise<boolean> {
    const end = performance.now() + this.options.voterReturnMilliseconds;
    for (let wait = FIRST_POLL_MS; ; wait *= 2) {
      const facts = await this.poll(true);
      const found = facts.get(name);
      // A daemon behind a forwarder cannot meet an old one, which has none yet.
      const isApart = (other: string) => Boolean(found?.paths && facts.get(other)?.oldDaemon);
      const others = this.names.filter(
        (other) => other !== name && isAlive(other, facts.get(other)) && !isApart(other),
      );
      const isBack = (other: string) => hasMet(found, other) && counts(facts.get(other), name);
      const heard = this.selfManaged.filter((other) => isSeenAlive(other, facts));
      const hasMetAll = others.every(isBack) && heard.every((other) => hasMet(found, other));
      if (isAlive(name, found) && !found?.oldDaemon && hasMetAll) {
        this.passOn(facts);
        return true;
      }
      if (performance.now() >= end) return false;
      await pause(Math.min(wait, POLL_MS));
    }
  }

  private passOn(facts: ReadonlyMap<string, Facts>): ReadonlyMap<string, Facts> {
    this.justSeen = facts;
    setImmediate(() => delete this.justSeen);
    return facts;
  }

  private async sharedPoll(): ReturnType<ProbeAgain> {
    if (this.justSeen) return this.justSeen;
    const now = performance.now();
    if (this.pending && now - this.pending.began <= SHARED_POLL_MS) return this.pending.facts;
    const facts = this.poll(true).finally(() => delete this.pending);
    this.pending = { began: now, facts };
    return facts;
  }

  private async poll(skipsUnreachable: boolean): Promise<ReadonlyMap<string, Facts>> {
    const asked = skipsUnreachable
      ? this.names.filter((name) => !this.unreachable.has(name))
      : this.names;
    const facts = await this.options.probe(asked, "daemon");
    for (const name of facts.keys()) this.unreachable.delete(name);
    return facts;
  }
}

const pause = (milliseconds: number): Promise<void> =>
  new Promise((resolve) => setTimeout(resolve, milliseconds));
