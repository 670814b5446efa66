/** Judges a daemon's claims, and its answers to those of others, by its forwarder's counts. Pure. */

import { type Facts } from "../../host/facts";
import { type Answers, describeAnswer } from "../../host/facts/activity";
import { nameRelease, releasesIn } from "../../host/facts/history";
import { describeAge } from "../../shared/age";
import { judgeWork } from "./judge";
import { FAILURES_IN_A_ROW } from "./problems";
import { type Problem } from "./types";

/** A new leader takes its role within a minute, and its workers follow up to 40 s later. */
export const LEADER_SECONDS = 150;
/** An idle worker claims every 10 s, and waits up to 30 s for the answer. */
const RECENT_SECONDS = 45;

export const isRecent = (age: number | null | undefined): boolean =>
  (age ?? Infinity) <= RECENT_SECONDS;

/** Returns whether a request of this age concerns the running daemon. Its start is known to within a second. */
export function isSinceStart(age: number | null | undefined, facts: Facts | undefined): boolean {
  const started = facts?.service?.startedAt ?? Infinity;
  return Date.parse(facts?.at ?? "") / 1000 - (age ?? Infinity) > started + 1;
}

/** Returns whether the daemon is asking for work, and so can show whether it still does with new code. */
export function asksForWork(facts: Facts | undefined): boolean {
  const ages = facts?.paths?.activity?.claimsSent.filter((age) => isSinceStart(age, facts)) ?? [];
  return !facts?.drain && ages.length > 1 && isRecent(ages.at(-1));
}

/** Returns whether the daemon has just asked for work twice, and got none. The soak compares with that rhythm. */
export function hasIdleRhythm(facts: Facts | undefined): boolean {
  const { claimsSent = [], lastClaim } = facts?.paths?.activity ?? {};
  const recent = claimsSent.filter((age) => isRecent(age) && isSinceStart(age, facts));
  return recent.length > 1 && lastClaim !== "job";
}

/** Returns whether the running daemon's last claim has brought it a job. It asks for nothing more until that has ended. */
export function hasGotJob(facts: Facts | undefined): boolean {
  const { claimsSent = [], lastClaim } = facts?.paths?.activity ?? {};
  return lastClaim === "job" && isSinceStart(claimsSent.at(-1), facts);
}

export const keepsFailing = ({ failedInARow, lastAgeSeconds }: Answers): boolean =>
  failedInARow >= FAILURES_IN_A_ROW && isRecent(lastAgeSeconds);

const hasHadTime = ({ health }: Facts): boolean => (health?.uptimeSeconds ?? 0) >= LEADER_SECONDS;

/** Says that a leader refuses all claims, although it has had the time to take its role. */
export function describeRefusals(facts: Facts | undefined): string | undefined {
  const claims = facts?.paths?.activity?.claims;
  // Hosts that its queue does not know are another condition, with another remedy.
  if (!claims || !keepsFailing(claims) || facts.refusedWork.length > 0) return undefined;
  return (claims.failingSeconds ?? 0) < LEADER_SECONDS || !hasHadTime(facts)
    ? undefined
    : `the leader ${facts.node} refuses every claim for work (${describeAnswer(claims)})`;
}

/** Says the same of a leader that cannot be inspected, if every worker that asks it is refused. */
function describeWitnessedRefusals(
  leader: string,
  facts: ReadonlyMap<string, Facts | undefined>,
): string | undefined {
  const reports = [...facts].flatMap(([name, found]) =>
    name === leader ? [] : (found?.paths?.activity?.leaderAnswers ?? []),
  );
  const asking = reports.filter(({ lastAgeSeconds }) => isRecent(lastAgeSeconds));
  const isServed = reports.some(({ servedAgeSeconds: age }) => (age ?? Infinity) < LEADER_SECONDS);
  const lasting = asking.find(
    (one) => keepsFailing(one) && (one.failingSeconds ?? 0) >= LEADER_SECONDS,
  );
  return lasting && !isServed && asking.every(({ failedInARow }) => failedInARow > 0)
    ? `the leader ${leader} refuses every claim for work (${describeAnswer(lasting)})`
    : undefined;
}

/** Says that job starts only fail, unless one has succeeded with the release under which they began to. */
function describeFailingStarts(facts: Facts): string | undefined {
  const starts = facts.paths?.activity?.jobStarts;
  if (!starts || starts.failedInARow < FAILURES_IN_A_ROW) return undefined;
  const work = judgeWork(facts, undefined);
  // The daemon declines a job with 500, and answers an exception with 400.
  const mayDecline =
    starts.lastStatus === 500 && (facts.drain || work?.excused !== null || work.causes.length > 0);
  // The leader asks every node with an idle GPU for selfplay. A daemon on which that is turned off answers 403.
  const declinesSelfplay = starts.lastStatus === 403 && facts.work?.expected.selfplay === false;
  if (mayDecline || declinesSelfplay || !isSinceStart(starts.lastAgeSeconds, facts))
    return undefined;
  const releaseAt = (age: number | null) =>
    releasesIn(facts.history).find(
      ({ at, began = at }) =>
        age !== null && Date.parse(began) <= Date.parse(facts.at) - age * 1000,
    );
  const first = releaseAt(starts.failingSeconds);
  if (first && first === releaseAt(starts.servedAgeSeconds)) return undefined;
  const since = first
    ? `beginning with ${nameRelease(facts.history, first.at)}`
    : `for ${describeAge(Math.floor(starts.failingSeconds ?? 0))}`;
  return `the last ${starts.failedInARow} job starts have all failed (${describeAnswer(starts)}), ${since}`;
}

/** Judges a leader's answers to claims by its own forwarder, or else by those of its workers. */
export function findRefusals(
  leader: string,
  facts: ReadonlyMap<string, Facts | undefined>,
): string | undefined {
  const own = facts.get(leader);
  // The workers' claims also fail while the daemon is down, which is another problem with another remedy.
  if (own && !hasHadTime(own)) return undefined;
  if (!own?.paths?.activity) return describeWitnessedRefusals(leader, facts);
  // A probe without root may see less, so the workers' reports still count.
  const witnessed = own.elevated === false && describeWitnessedRefusals(leader, facts);
  return describeRefusals(own) ?? (witnessed || undefined);
}

export function activityProblems(
  facts: ReadonlyMap<string, Facts | undefined>,
  leader: string | null | undefined,
): Problem[] {
  const refusals = leader && findRefusals(leader, facts);
  return [
    ...(refusals ? [{ kind: "claims-refused", host: null, text: refusals } as const] : []),
    ...[...facts].flatMap(([host, found]): Problem[] => {
      const text = found && describeFailingStarts(found);
      return text ? [{ kind: "job-starts-fail", host, text }] : [];
    }),
  ];
}
