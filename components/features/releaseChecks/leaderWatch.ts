/**
 * The leader has just restarted with new code. This polls it until it has served a worker's claim (a request for a
 * job), and otherwise decides whether the release is at fault. It never claims itself, which would take a job.
 * Example: h1 served claims before the run, and now answers each with HTTP 500: the result is `refuses`. If all workers
 * are training, none asks, and the result is `inconclusive`.
 * Rules: components/fleet/rollout/README.md
 */

import { isRecent, isSinceStart, keepsFailing, LEADER_SECONDS } from "../../fleet/work/activity";
import { FAILURES_IN_A_ROW } from "../../fleet/work/problems";
import { type Facts } from "../../host/facts";
import { type Answers, describeAnswer } from "../../host/facts/activity";

const POLL_SECONDS = 2;
/** Within this time after a leader has taken its role, idle workers follow it and claim. */
const FOLLOW_SECONDS = 60;
const NO_CAPACITY = 429;
const UNPROBED = "it could not be probed";
const AT_CAPACITY = "it found no worker with the capacity for a job (HTTP 429)";

export interface WatchEffects {
  /** True if the run has probed every host that may claim, so that claims before the restart say nothing. @default false */
  readonly knowsAllWorkers?: boolean;
  /** Returns the leader's facts, or undefined if its host does not answer. */
  readonly probe: () => Promise<Facts | undefined>;
  readonly sleep: (seconds: number) => Promise<void>;
  /** Returns the seconds of a steady clock. */
  readonly now: () => number;
}

export type LeaderResult =
  | { readonly kind: "serves" }
  /** `still-refuses` means that the release before served no claim either. */
  | { readonly kind: "inconclusive" | "refuses" | "still-refuses"; readonly why: string };

const inconclusive = (why: string): LeaderResult => ({ kind: "inconclusive", why });

const claimsOf = (facts: Facts | undefined): Answers | undefined => facts?.paths?.activity?.claims;

/**
 * Watches the leader, whose daemon has restarted.
 * @param before the leader's facts at the start of the run
 * @param wereWorkersAsking true if a worker asked for work then, and has got no job since. One that has just restarted pauses for 30 s.
 */
export async function watchLeader(
  before: Facts,
  wereWorkersAsking: boolean,
  { knowsAllWorkers, probe, sleep, now }: WatchEffects,
): Promise<LeaderResult> {
  const end = now() + LEADER_SECONDS;
  let isAsked = wereWorkersAsking;
  let leadsSince = Infinity;
  for (;;) {
    const facts = await probe();
    const claims = claimsOf(facts);
    if (facts && !facts.paths?.error && !claims)
      return inconclusive("only a forwarder counts claims (p2p:paths)");
    if (isSinceStart(claims?.servedAgeSeconds, facts)) return { kind: "serves" };
    const age = claims?.lastAgeSeconds;
    isAsked ||= isRecent(age) && (!knowsAllWorkers || isSinceStart(age, facts));
    if (!isAsked) return inconclusive(claims ? "no worker was asking for work" : UNPROBED);
    const isFull = claims?.lastStatus === NO_CAPACITY && isSinceStart(claims.lastAgeSeconds, facts);
    if (isFull && isAtCapacity(before)) return inconclusive(AT_CAPACITY);
    const left = end - now();
    leadsSince = facts?.health?.role === "leader" ? Math.min(leadsSince, now()) : Infinity;
    const isUnasked = now() - leadsSince >= FOLLOW_SECONDS && !isRecent(claims?.lastAgeSeconds);
    if (left <= 0 || isUnasked) return judgeUnserved(before, facts);
    await sleep(Math.min(POLL_SECONDS, left));
  }
}

function isAtCapacity(facts: Facts): boolean {
  const claims = claimsOf(facts);
  return claims?.lastStatus === NO_CAPACITY && !isRecent(claims.servedAgeSeconds);
}

/** Judges a leader that has served no claim by the end of its watch. */
function judgeUnserved(before: Facts, after: Facts | undefined): LeaderResult {
  const [earlier, claims] = [claimsOf(before), claimsOf(after)];
  if (!after || !claims) return inconclusive(UNPROBED);
  if (keepsFailing(claims)) {
    const wasBroken =
      earlier && earlier.failedInARow >= FAILURES_IN_A_ROW && claims.served <= earlier.served;
    const why = `has refused every claim for work for ${LEADER_SECONDS} s (${describeAnswer(claims)})`;
    return { kind: wasBroken ? "still-refuses" : "refuses", why };
  }
  // Workers that know no leader ask nobody.
  if (before.health?.role === "leader" && (after.health?.role ?? "leader") !== "leader")
    return { kind: "refuses", why: `has not taken its role within ${LEADER_SECONDS} s` };
  return inconclusive(
    claims.lastStatus === NO_CAPACITY ? AT_CAPACITY : "the workers stopped asking for work",
  );
}
