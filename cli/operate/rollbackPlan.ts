/** Decides which hosts a rollback concerns, and how the stack's settings have to change after it. Pure. */

import { groupBy } from "../../components/fleet/report/groupBy";
import { hostList } from "../../components/fleet/report/hostList";
import { shortCommit } from "../../components/fleet/report/versions";
import { verdictOn } from "../../components/fleet/rollout/verdicts";
import { type Facts } from "../../components/host/facts";
import { type HistoryEntry } from "../../components/host/facts/history";
import { shellWord } from "../../hosts/finding";

type HostFacts = Pick<Facts, "release" | "source" | "history">;

export interface ReleaseName {
  readonly release: string;
  readonly commit: string | null;
}

export interface Move {
  readonly from: ReleaseName;
  readonly to: ReleaseName;
  /** The previous release has other packages, or another interpreter. */
  readonly otherPackages: boolean;
}

/** Returns what a rollback of this host would do, or undefined if it has no previous release. */
export function moveOf({ release, source }: HostFacts): Move | undefined {
  const { current, previous } = release;
  if (current === null || !previous) return undefined;
  const commit = source?.commit ?? null;
  return {
    from: { release: current, commit },
    // A release without a commit leaves the checkout as it is.
    to: { release: previous.digest, commit: previous.commit ?? commit },
    otherPackages: previous.otherPackages,
  };
}

/** Describes a rollback by its commits where they differ, because every host has its own ID for a release. */
export function describeMove({ from, to, otherPackages }: Move): string {
  if (from.commit !== null && to.commit !== null && from.commit !== to.commit)
    return `from commit ${shortCommit(from.commit)} to ${shortCommit(to.commit)}`;
  const what = otherPackages ? "packages and settings" : "settings";
  return `to the ${what} of release ${to.release}`;
}

/**
 * Returns the hosts that run the newest release that `up` tried on any host. Others never got it, or have left it
 * already, and must not go one further back.
 * Every host has its own digest for a release. So a host counts if it got its release in the same run, or, where that
 * run shipped a commit, if it came to the same commit in an earlier run.
 * @returns undefined if no host has a record of its releases
 */
export function onNewestRelease(hosts: ReadonlyMap<string, HostFacts>): string[] | undefined {
  const attempts = [...hosts.values()].flatMap((facts) =>
    (facts.history ?? []).flatMap((entry) =>
      entry.action === "up" && entry.outcome !== "deferred" && !entry.leadershipOnly
        ? [{ entry, facts }]
        : [],
    ),
  );
  const newest = attempts
    .map(({ entry }) => entry)
    .sort((one, other) => timeOf(one) - timeOf(other))
    .at(-1);
  if (newest === undefined) return undefined;
  const ofNewest = attempts.filter(({ entry }) => runOf(entry) === runOf(newest));
  const shipped = ofNewest.flatMap(({ entry, facts }) => {
    const isInUse = entry.digest === releaseInUse(facts);
    const before = isInUse ? facts.release.previous?.commit : facts.source?.commit;
    return entry.commit && before && entry.commit !== before ? [entry.commit] : [];
  });
  // A host that has missed a commit outside `p2p:daemonPaths` runs the same code as those that have got it.
  for (const commit of shipped)
    for (const { entry } of attempts)
      if (entry.commit === commit && entry.sameAs && !shipped.includes(entry.sameAs))
        shipped.push(entry.sameAs);
  const runsNewest = (facts: HostFacts): boolean => {
    const { previous } = facts.release;
    const commit = facts.source?.commit ?? "";
    return (
      (shipped.includes(commit) && previous?.commit !== commit) ||
      ofNewest.some(
        ({ entry, facts: its }) =>
          its === facts && entry.outcome === "ok" && entry.digest === releaseInUse(facts),
      )
    );
  };
  return [...hosts].flatMap(([name, facts]) => (runsNewest(facts) ? [name] : []));
}

/**
 * Returns the hosts that would go back to rejected code while most go back to another commit. A host that was added
 * during a trial has such a previous release.
 */
export function boundForRejected(
  moves: ReadonlyMap<string, Move>,
  hosts: Iterable<HostFacts>,
): string[] {
  const verdicts = [...hosts].flatMap(({ release }) => release.verdicts ?? []);
  const bound = [...moves].filter(
    ([, move]) => changesCommit(move) && verdictOn(move.to, verdicts)?.state === "rejected",
  );
  return bound.length * 2 < moves.size ? bound.map(([name]) => name) : [];
}

function runOf({ run, at }: HistoryEntry): string {
  return run ?? at;
}

/**
 * Returns the run's start on the controller's clock, since hosts' clocks differ. With only a nonce, it takes the host's
 * time.
 */
function timeOf({ run, at }: HistoryEntry): number {
  return Date.parse(run?.includes("T") ? run : at) || 0;
}

/**
 * Returns the digest with which the host's release was installed. Each later move of the leader has given it another.
 */
function releaseInUse({ release, history = [] }: HostFacts): string | null {
  const installed = history.filter(({ outcome }) => outcome === "ok");
  const [last] = installed;
  if (!last?.leadershipOnly || last.digest !== release.current) return release.current;
  return installed.find(({ leadershipOnly }) => !leadershipOnly)?.digest ?? null;
}

export interface StackState {
  /** As given with `--stack`. */
  readonly stack: string | undefined;
  /** `p2p:source.commit`; null if it is not set or not known. */
  readonly commit: string | null;
  /** True if `p2p:requirements` names a file of the repository, which goes back with the commit. @default false */
  readonly hasRequirementsFile?: boolean;
}

const SHOWN_HOSTS = 6;

/**
 * Returns whether a rollback goes to another commit with a valid ID. The ID comes from a host, and ends up in the
 * stack's file, or in a command that the operator pastes.
 */
function changesCommit({ from, to }: Move): boolean {
  return to.commit !== from.commit && /^[0-9a-f]{40}$/.test(to.commit ?? "");
}

/** Returns the commit that the hosts went back to; undefined if there is none, or more than one. */
export function commitAfter(moves: readonly Move[]): string | undefined {
  const [commit, ...others] = new Set(moves.filter(changesCommit).map(({ to }) => to.commit));
  return others.length === 0 ? (commit ?? undefined) : undefined;
}

/** Says which commands would take the hosts back, after a rollback that has found nothing to do. */
export function adviceWithoutMove(
  hosts: ReadonlyMap<string, HostFacts>,
  { stack, file }: { readonly stack?: string; readonly file?: string },
): string[] {
  const stackFlag = stack === undefined ? "" : ` --stack ${stack}`;
  const fileFlag = file === undefined ? "" : ` --file ${shellWord(file)}`;
  const possible = [...hosts].flatMap(([name, facts]) => {
    const move = moveOf(facts);
    if (!move) return [];
    return { name, way: changesCommit(move) ? describeMove(move) : "to the previous settings" };
  });
  const offers = groupBy(
    possible,
    ({ way }) => way,
    ([{ way }], alike) =>
      `To go back ${way}: npx fleet rollback ${alike.map(({ name }) => shellWord(name)).join(" ")}${fileFlag}${stackFlag}`,
  );
  return [
    "Nothing was rolled back.",
    ...offers,
    `To ship any earlier commit: npx fleet deploy COMMIT${stackFlag}`,
  ];
}

/**
 * Says how the stack's settings have to change, so that the next `up` keeps the rollback.
 * @param moves those of the hosts that were rolled back
 */
export function adviceAfter(moves: ReadonlyMap<string, Move>, state: StackState): string[] {
  if (moves.size === 0) return [];
  const flag = state.stack === undefined ? "" : ` --stack ${state.stack}`;
  const all = [...moves];
  const names = (some: typeof all) =>
    hostList(
      some.map(([name]) => name),
      SHOWN_HOSTS,
    );
  const moved = all.filter(([, move]) => changesCommit(move));
  const commits = groupBy(
    moved,
    ([, { to }]) => to.commit ?? "",
    ([[, { to }]], members) => ({ commit: to.commit, hosts: names([...members]) }),
  );
  const setCommit = commits
    .filter(({ commit }) => commits.length > 1 || commit !== state.commit)
    .map(({ commit, hosts }) => {
      const command = `  pulumi config set --path p2p:source.commit ${commit}${flag}`;
      return commits.length > 1 ? `${command}   # as on ${hosts}` : command;
    });
  const packages = all.filter(
    ([, move]) => move.otherPackages && !(state.hasRequirementsFile && changesCommit(move)),
  );
  const settings = all.filter((one) => !moved.includes(one) && !packages.includes(one));
  const steps = [
    ...(commits.length > 1 ? ["  Choose one commit; the stack has one for all hosts:"] : []),
    ...setCommit,
    ...(packages.length > 0
      ? [
          `  Restore p2p:requirements and the inventory's venv_activate as they were for ${names(packages)}.`,
        ]
      : []),
    ...(settings.length > 0
      ? [
          `  Revert the last change of the stack's settings or the inventory that reached ${names(settings)}.`,
        ]
      : []),
  ];
  const check = `\`fleet preview${flag}\` shows whatever still differs, such as settings that changed in the same run.`;
  if (steps.length === 0) return ["p2p:source.commit agrees with the rollback.", check];
  return [
    "The next `up` undoes this rollback, unless the stack's settings agree with it:",
    ...steps,
    check,
  ];
}
