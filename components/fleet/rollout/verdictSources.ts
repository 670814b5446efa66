/** Collects the verdicts that a run starts from: the stack's, the hosts', and those that follow from rollbacks. Pure. */

import { hasSameCode } from "../../host/facts/daemonCode";
import { type Facts } from "../../host/facts";
import { type CanaryCheck, type CodeVerdict } from "../../host/facts/verdicts";
import { type VerdictsState } from "../state/verdicts";
import { type Code, inForce, nextSerial, verdictOn } from "./verdicts";

const KEPT_ROLLBACKS = 20;

export interface Witness {
  readonly name: string;
  readonly facts: Facts | undefined;
  /** The code that the host is to run. A host that is leaving has none. */
  readonly code: Code | undefined;
}

const distinct = <T>(items: readonly T[]): T[] => [...new Set(items)].sort();

export const runtimesOf = (hosts: readonly Pick<Witness, "code">[]): string[] =>
  distinct(hosts.flatMap(({ code }) => code?.runtime ?? []));

/** Describes a host's last rollback, which may still wait for the end of a job, or for a run. */
interface Rollback {
  readonly id: string;
  readonly from: string | null;
  readonly to: string | null;
  readonly isOfFleet: boolean;
  readonly otherPackages?: boolean;
}

function rollbacksOf({
  release: { rolledBackFrom, goodCommit = null, deploys },
}: Facts): Rollback[] {
  const last = deploys?.at(-1);
  const recorded: Rollback[] =
    last?.action === "rollback"
      ? [{ id: last.id, from: last.from.commit, to: last.to.commit, isOfFleet: true }]
      : [];
  if (!rolledBackFrom) return recorded;
  const { ofFleet, at, commit: from, otherPackages } = rolledBackFrom;
  const made = { id: ofFleet ?? at, from, to: goodCommit, isOfFleet: !!ofFleet, otherPackages };
  return [made, ...recorded];
}

/** Returns the times by which the hosts' last rollbacks are known. All hosts have the same for one of the fleet. */
export function rollbacksOn(hosts: Iterable<Facts | undefined>): string[] {
  return distinct(
    [...hosts].flatMap((facts) => (facts ? rollbacksOf(facts) : [])).map(({ id }) => id),
  );
}

export function collectVerdicts(
  stored: VerdictsState | undefined,
  hosts: readonly Witness[],
): VerdictsState {
  const last = stored ?? { code: [], rollbacks: [] };
  const probed = hosts.flatMap(({ facts }) => facts ?? []);
  const known = inForce([...last.code, ...recordedOn(probed)]);
  const added = known.length === 0 ? adopted(hosts) : withdrawn(known, last, probed);
  if (!stored && known.length > 0) added.push(...adoptedAgain(known, hosts));
  const present = rollbacksOn(probed);
  const earlier = last.rollbacks.filter((time) => !present.includes(time)).slice(-KEPT_ROLLBACKS);
  return {
    code: withEqualCommits([...known, ...added], hosts),
    rollbacks: distinct([...earlier, ...present]),
  };
}

/** Returns the digest of `p2p:daemonPaths` in the wanted commit, if it is known. */
export const contentOf = (hosts: readonly Witness[]): string | undefined =>
  hosts.flatMap(({ facts }) => facts?.daemonCode?.wanted ?? [])[0];

/** Gives the wanted commit the verdicts on other commits that are the same code for the daemon. */
export function withEqualCommits(
  verdicts: readonly CodeVerdict[],
  hosts: readonly Witness[],
): CodeVerdict[] {
  const [commit] = hosts.flatMap(({ code }) => code?.commit ?? []);
  const content = contentOf(hosts);
  if (!commit || !content) return inForce(verdicts);
  const running = hosts.flatMap(({ facts }) =>
    facts && hasSameCode(facts) ? facts.release.goodCommit : [],
  );
  const shared = verdicts.filter((one) => one.content === content || running.includes(one.commit));
  return inForce([
    ...shared.flatMap((one) => [
      { ...one, commit, content },
      { ...one, content },
    ]),
    ...verdicts,
  ]);
}

const recordedOn = (hosts: readonly Facts[]): CodeVerdict[] =>
  hosts.flatMap(({ release }) => release.verdicts ?? []);

/** Returns whether the rollback takes a host off this code, and not only off some settings. */
function leaves(verdict: CodeVerdict, known: readonly CodeVerdict[], rollback: Rollback): boolean {
  const { from, to, otherPackages } = rollback;
  if (from !== verdict.commit) return false;
  const isEqual = known.some(
    (one) => one.commit === to && one.content && one.content === verdict.content,
  );
  if (from !== to && !isEqual) return true;
  // The sources have stayed, so the host has left the packages that were proven last with them.
  const [newest, before] = known.filter((one) => one.commit === from && one.state === "proven");
  return otherPackages === true && before !== undefined && verdict === newest;
}

/** Makes proven code untried after a rollback of the fleet, or of at least half of the hosts that ran it. */
function withdrawn(
  known: readonly CodeVerdict[],
  last: VerdictsState,
  hosts: readonly Facts[],
): CodeVerdict[] {
  return known.flatMap((verdict): CodeVerdict[] => {
    if (verdict.state !== "proven") return [];
    const leaving = (facts: Facts) =>
      rollbacksOf(facts).filter((one) => leaves(verdict, known, one));
    const left = hosts.filter((facts) => leaving(facts).length > 0);
    const recent = left.filter((one) =>
      leaving(one).some(({ id }) => !last.rollbacks.includes(id)),
    );
    if (recent.length === 0) return [];
    const staying = hosts.filter(
      (one) => !left.includes(one) && (one.release.goodCommit ?? null) === verdict.commit,
    );
    const isOfFleet = recent.flatMap(leaving).some((one) => one.isOfFleet);
    // A killed run may have proven the code again since. That verdict is on other hosts, and has a higher serial.
    const serial = nextSerial([...last.code, ...recordedOn(recent)]);
    return isOfFleet || left.length >= staying.length
      ? [{ ...verdict, state: "untried", serial }]
      : [];
  });
}

/** Gives a fleet that an older version has deployed its first verdicts, from what its hosts run and list as failed. */
function adopted(hosts: readonly Witness[]): CodeVerdict[] {
  const probed = hosts.flatMap(({ facts }) => facts ?? []);
  // The wanted interpreter and requirements are known to run only where the venv has them already.
  const settled = hosts.filter(
    ({ facts }) => facts?.release.good && facts.jobs.changes.length === 0,
  );
  const runtimes = runtimesOf([...settled, ...hosts.filter(({ facts }) => !facts)]);
  const failed = probed
    .flatMap(({ release }) => release.failed ?? [])
    .flatMap((one) => one.commit ?? []);
  const left = probed.flatMap(({ release: { rolledBackFrom, goodCommit } }) =>
    rolledBackFrom?.commit && rolledBackFrom.commit !== goodCommit ? rolledBackFrom.commit : [],
  );
  const running = settled.map(({ facts }) => facts?.release.goodCommit ?? null);
  return distinct([...running, ...failed]).map((commit): CodeVerdict => {
    if (commit === null || ![...failed, ...left].includes(commit))
      return { commit, runtimes, serial: 1, state: "proven" };
    const failures = probed.flatMap((facts) => failureOn(facts, commit));
    // Code that most hosts run has passed a canary, wherever else it has failed.
    if (
      failures.length === 0 ||
      running.filter((one) => one === commit).length * 2 > running.length
    )
      return { commit, runtimes, serial: 1, state: "untried" };
    return {
      commit,
      runtimes: runtimesOf(hosts),
      serial: 1,
      state: "rejected",
      checks: distinct(failures.map(({ check }) => check)),
      hosts: failures.map(({ host }) => host).slice(0, 8),
    };
  });
}

/** Adds what an older version has done after a downgrade, which drops the stack's verdicts but not the hosts'. */
function adoptedAgain(known: readonly CodeVerdict[], hosts: readonly Witness[]): CodeVerdict[] {
  // The stack also lacks verdicts if its first run was killed, and a host which that has installed proves nothing.
  const hasSwitched = ({ release: { previous, rolledBackFrom, failed = [] } }: Facts): boolean =>
    Boolean(previous ?? rolledBackFrom) || failed.length > 0;
  return adopted(hosts.filter(({ facts }) => !facts || hasSwitched(facts)))
    .filter(({ commit, state }) => state === "proven" || !verdictOn({ commit }, known))
    .map((one) => ({ ...one, serial: nextSerial(known) }));
}

/** Older versions have recorded the failed step only as the beginning of the history's error. */
function failureOn(facts: Facts, commit: string): { host: string; check: CanaryCheck }[] {
  if (!facts.release.failed?.some((one) => one.commit === commit)) return [];
  const entry = facts.history?.find((one) => one.commit === commit && one.error !== null);
  const step = entry?.error?.split(":")[0] ?? "comparison";
  if (step === "canary command") return [{ host: facts.node, check: "command" }];
  return [{ host: facts.node, check: step === "comparison" && facts.paths ? "claims" : "health" }];
}
