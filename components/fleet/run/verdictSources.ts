/**
 * Collects the verdicts on code that a run starts from: the stack's, the voters', and those that follow from rollbacks.
 * What only a worker remembers is separate: it may call for a canary, but proves nothing and is never stored. Pure.
 * Example: the stack has B as proven, but the voters have since recorded a rollback from B. B is untried again.
 * Rules: components/fleet/rollout/README.md#the-verdict-on-code
 */

import { type Facts } from "../../host/facts";
import { hasSameCode } from "../../host/facts/daemonCode";
import { type CanaryCheck, type CodeVerdict } from "../../host/facts/verdicts";
import {
  type Code,
  currentVerdicts,
  isLateFailure,
  nextSerial,
  verdictOn,
} from "../deploys/verdicts";
import { type VerdictsState } from "../state/verdicts";
import { type HostReports } from "../voters/hostReports";

const MAX_ROLLBACKS = 20;

export interface HostWithCode {
  readonly name: string;
  readonly facts: Facts | undefined;
  /** The code that the host is to run. A host that is leaving has none. */
  readonly code: Code | undefined;
}

export interface VerdictSources {
  readonly hosts: readonly HostWithCode[];
  readonly hostReports: HostReports;
  /** The digest of `p2p:daemonPaths` in the wanted commit, if a voter or this machine's git knows it. */
  readonly content?: string;
}

const distinct = <T>(items: readonly T[]): T[] => [...new Set(items)].sort();

export const runtimesOf = (hosts: readonly Pick<HostWithCode, "code">[]): string[] =>
  distinct(hosts.flatMap(({ code }) => code?.runtime ?? []));

const recordedOn = ({ release }: Facts): readonly CodeVerdict[] => release.verdicts ?? [];

/** Describes a host's last rollback, which may still wait for the end of a job, or for a run. */
interface Rollback {
  readonly id: string;
  readonly from: string | null;
  readonly to: string | null;
  readonly isOfFleet: boolean;
  readonly otherPackages?: boolean;
}

/** Returns the rollback that the host has made last, and those that it has recorded since its last deploy. */
function rollbacksOf({ release }: Facts): Rollback[] {
  const { rolledBackFrom, goodCommit = null, deploys = [] } = release;
  const recorded = deploys
    .slice(deploys.map(({ action }) => action).lastIndexOf("up") + 1)
    .map(({ id, from, to }) => ({ id, from: from.commit, to: to.commit, isOfFleet: true }));
  if (!rolledBackFrom) return recorded;
  const { ofFleet, at, commit: from, otherPackages } = rolledBackFrom;
  const made = { id: ofFleet ?? at, from, to: goodCommit, isOfFleet: !!ofFleet, otherPackages };
  return [made, ...recorded];
}

/** Returns the IDs of the hosts' last rollbacks, which are times. A fleet-wide rollback has one ID on all hosts. */
export function rollbacksOn(hosts: Iterable<Facts | undefined>): string[] {
  return distinct(
    [...hosts].flatMap((facts) => (facts ? rollbacksOf(facts) : [])).map(({ id }) => id),
  );
}

export function collectVerdicts(
  stored: VerdictsState | undefined,
  sources: VerdictSources,
): VerdictsState {
  const { hostReports } = sources;
  const last = stored ?? { code: [], rollbacks: [] };
  const known = currentVerdicts([...last.code, ...hostReports.agreed(recordedOn)]);
  const added =
    known.length === 0 ? inferVerdicts(sources) : untriedAfterRollback(known, last, hostReports);
  // The IDs of rollbacks are stored, or every run would make the code untried again, even after a new canary.
  const present = hostReports.agreed((facts) => rollbacksOn([facts]));
  const earlier = last.rollbacks.filter((time) => !present.includes(time)).slice(-MAX_ROLLBACKS);
  return {
    code: withEqualCommits([...known, ...added], sources),
    rollbacks: distinct([...earlier, ...present]),
  };
}

/** Gives the wanted commit the verdicts on other commits that are the same code for the daemon. */
export function withEqualCommits(
  verdicts: readonly CodeVerdict[],
  { hosts, hostReports, content }: VerdictSources,
): CodeVerdict[] {
  const [commit] = hosts.flatMap(({ code }) => code?.commit ?? []);
  if (!commit || !content) return currentVerdicts(verdicts);
  const running = hostReports.agreed((facts) =>
    hasSameCode(facts) ? [facts.release.goodCommit] : [],
  );
  const shared = verdicts.filter((one) => one.content === content || running.includes(one.commit));
  return currentVerdicts([
    ...shared.flatMap((one) => [
      { ...one, commit, content },
      { ...one, content },
    ]),
    ...verdicts,
  ]);
}

/**
 * Returns the failures of code that only workers remember, as after a killed run, each with the worker that does. They
 * hold new code back, but not the way back: neither proven code, nor what the voters run or were rolled back to.
 */
export function failuresOnWorkers(
  known: readonly CodeVerdict[],
  sources: VerdictSources,
): CodeVerdict[] {
  const { hostReports } = sources;
  const wayBack = hostReports.agreed((facts) => [
    ...(facts.release.goodCommit ? [facts.release.goodCommit] : []),
    ...rollbacksOf(facts).map(({ to }) => to),
  ]);
  const reported = [...hostReports.hosts].flatMap(([name, facts]) => {
    const failures = [
      ...currentVerdicts(recordedOn(facts)),
      ...unrecordedFailures(facts, known, sources),
    ];
    const hasFailed = (one: CodeVerdict) => one.state === "rejected" || isLateFailure(one);
    return failures.filter(hasFailed).map((one) => ({ ...one, hosts: [name] }));
  });
  const counts = ({ commit, state, serial }: CodeVerdict, runtime: string): boolean => {
    const verdict = verdictOn({ commit, runtime }, known);
    if (!verdict) return true;
    const isCleared = state === "rejected" && verdict.state === "proven";
    return serial > verdict.serial && !isCleared && !wayBack.includes(commit);
  };
  return withEqualCommits(reported, sources).map((one) => ({
    ...one,
    runtimes: one.runtimes.filter((runtime) => counts(one, runtime)),
  }));
}

/** Returns whether the rollback takes a host off this code, and not only off some settings. */
function leaves(verdict: CodeVerdict, known: readonly CodeVerdict[], rollback: Rollback): boolean {
  const { from, to, otherPackages } = rollback;
  if (from !== verdict.commit) return false;
  const isEqual = known.some(
    (one) => one.commit === to && one.content && one.content === verdict.content,
  );
  if (from !== to && !isEqual) return true;
  // The commit has stayed, so the rollback was about packages: it has left those that were proven last with this commit.
  const [newest, before] = known.filter((one) => one.commit === from && one.state === "proven");
  return otherPackages === true && before !== undefined && verdict === newest;
}

/** Makes proven code untried once the whole fleet, or most voters one by one, have been rolled back from it. */
function untriedAfterRollback(
  known: readonly CodeVerdict[],
  last: VerdictsState,
  hostReports: HostReports,
): CodeVerdict[] {
  return known.flatMap((verdict): CodeVerdict[] => {
    if (verdict.state !== "proven") return [];
    const leaving = (facts: Facts) =>
      rollbacksOf(facts).filter((one) => leaves(verdict, known, one));
    const unseen = (facts: Facts) =>
      leaving(facts).filter(({ id }) => !last.rollbacks.includes(id));
    const ofFleet = hostReports.agreed((facts) =>
      unseen(facts).flatMap(({ id, isOfFleet }) => (isOfFleet ? id : [])),
    );
    const byName = hostReports.onMost((facts) => (leaving(facts).length > 0 ? facts : undefined));
    if (ofFleet.length === 0 && byName.flatMap(unseen).length === 0) return [];
    // A killed run may have proven the code again since. That verdict is on other voters, and has a higher serial.
    const before = hostReports.agreed((facts) =>
      unseen(facts).length > 0 ? recordedOn(facts) : [],
    );
    return [{ ...verdict, state: "untried", serial: nextSerial([...last.code, ...before]) }];
  });
}

/** Gives a fleet that an older version has deployed its first verdicts, from what its voters run and list as failed. */
function inferVerdicts(sources: VerdictSources): CodeVerdict[] {
  const { hosts, hostReports } = sources;
  // The wanted interpreter and requirements are known to run only where the venv has them already.
  const isSettled = ({ release, jobs }: Facts) => release.good && jobs.changes.length === 0;
  const runtimes = runtimesOf(hosts.filter(({ facts }) => !facts || isSettled(facts)));
  const running = hostReports.agreed((facts) =>
    isSettled(facts) ? [facts.release.goodCommit ?? null] : [],
  );
  const failed = hostReports.agreed(failedCommits);
  const left = hostReports.agreed(({ release: { rolledBackFrom, goodCommit } }) =>
    rolledBackFrom?.commit && rolledBackFrom.commit !== goodCommit ? [rolledBackFrom.commit] : [],
  );
  return distinct([...running, ...failed]).map((commit): CodeVerdict => {
    if (commit === null || ![...failed, ...left].includes(commit))
      return { commit, runtimes, serial: 1, state: "proven" };
    const [failure] = hostReports.agreed((facts) => failureOn(facts, commit, sources));
    // Code that most voters run has passed a canary, wherever else it has failed.
    const isUsual = hostReports.onMost(({ release }) => release.goodCommit === commit || undefined);
    return failure && isUsual.length === 0
      ? failure
      : { commit, runtimes, serial: 1, state: "untried" };
  });
}

const failedCommits = ({ release: { failed = [] } }: Facts): string[] =>
  failed.flatMap(({ commit }) => commit ?? []);

/** Returns the rejections that follow from a host's failures with a version before 0.10.0, which recorded no verdicts. */
function unrecordedFailures(facts: Facts, known: readonly CodeVerdict[], sources: VerdictSources) {
  const isOld = (commit: string): boolean =>
    !verdictOn({ commit }, [...known, ...recordedOn(facts)]) &&
    /^(0\.\d\.|$)/.test(facts.history?.find((one) => one.commit === commit)?.version ?? "");
  return failedCommits(facts)
    .filter(isOld)
    .flatMap((commit) => failureOn(facts, commit, sources));
}

/** Older versions have recorded the failed step only as the beginning of the history's error. */
function failureOn(facts: Facts, commit: string, { hosts }: VerdictSources): CodeVerdict[] {
  if (!failedCommits(facts).includes(commit)) return [];
  const entry = facts.history?.find((one) => one.commit === commit && one.error !== null);
  const step = entry?.error?.split(":")[0] ?? "comparison";
  const ofComparison: CanaryCheck = step === "comparison" && facts.paths ? "claims" : "health";
  const checks = [step === "canary command" ? "command" : ofComparison] as const;
  const where = { runtimes: runtimesOf(hosts), hosts: [facts.node] };
  return [{ commit, serial: 1, state: "rejected", checks, ...where }];
}
