/** Describes a host's way back, and how the stack's settings have to change after it. Pure. */

import { type HostRecord } from "../../components/fleet/deploys/hostRecord";
import { shortCommit } from "../../components/fleet/report/versions";
import { forFlag, isCommitId } from "../../components/host/facts/deploys";
import { groupBy } from "../../components/shared/groupBy";
import { hostList } from "../../components/shared/hostList";
import { shellWord } from "../../hosts/shellWord";
import { stackFlagOf } from "../stack/flag";

export interface ReleaseName {
  readonly release: string;
  readonly commit: string | null;
}

export interface ReleaseMove {
  readonly from: ReleaseName;
  readonly to: ReleaseName;
  /** The previous release has other packages, or another interpreter. */
  readonly otherPackages: boolean;
}

/** Returns what a rollback of this host would do, or undefined if it has no previous release. */
export function moveOf({ release, source }: HostRecord): ReleaseMove | undefined {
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
export function describeMove({ from, to, otherPackages }: ReleaseMove): string {
  if (from.commit !== null && to.commit !== null && from.commit !== to.commit)
    return `from commit ${shortCommit(from.commit)} to ${shortCommit(to.commit)}`;
  const what = otherPackages ? "packages and settings" : "settings";
  return `to the ${what} of release ${to.release}`;
}

export interface StackPin {
  /** As given with `--stack`. */
  readonly stack: string | undefined;
  /** `p2p:source.commit`; null if it is not set or not known. */
  readonly commit: string | null;
  /** True if `p2p:requirements` names a file of the repository, which goes back with the commit. @default false */
  readonly hasRequirementsFile?: boolean;
  /** The commit to pin. It is undefined if the hosts have gone back to one that the voters do not name. */
  readonly target?: string;
  /** True if the deploy has left the daemon's code as it was. @default false */
  readonly isOfSettings?: boolean;
}

const SHOWN_HOSTS = 6;

const changesCommit = ({ from, to }: ReleaseMove): boolean =>
  to.commit !== from.commit && isCommitId(to.commit);

/** Returns the commit that the hosts went back to; undefined if there is none, or more than one. */
export function commitAfter(moves: readonly ReleaseMove[]): string | undefined {
  const [commit, ...others] = new Set(moves.filter(changesCommit).map(({ to }) => to.commit));
  return others.length === 0 ? (commit ?? undefined) : undefined;
}

interface Place {
  readonly stack?: string;
  readonly file?: string;
  readonly limit?: readonly string[];
}

/** Returns a rollback for later, which refuses after a deploy that is later than the one with this ID. */
export function rollbackCommandLine(hosts: readonly string[], id: string, place: Place): string {
  const { file, limit = [] } = place;
  const words = [
    ...hosts,
    ...(limit.length > 0 ? ["--limit", limit.join()] : []),
    ...(file === undefined ? [] : ["--file", file]),
  ];
  return (
    ["npx fleet rollback", ...words.map(shellWord)].join(" ") + forFlag(id) + stackFlagOf(place)
  );
}

/** Says which commands would take the hosts back, after a rollback that has found nothing to do. */
export function adviceWithoutMove(
  hosts: ReadonlyMap<string, HostRecord>,
  id: string,
  { stack, file }: Omit<Place, "limit">,
): string[] {
  const stackFlag = stackFlagOf({ stack });
  const possible = [...hosts].flatMap(([name, facts]) => {
    const move = moveOf(facts);
    if (!move) return [];
    return { name, way: changesCommit(move) ? describeMove(move) : "to the previous settings" };
  });
  const offers = groupBy(
    possible,
    ({ way }) => way,
    ([{ way }], alike) =>
      `To go back ${way}: ${rollbackCommandLine(
        alike.map(({ name }) => name),
        id,
        { stack, file },
      )}`,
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
export function adviceAfter(moves: ReadonlyMap<string, ReleaseMove>, state: StackPin): string[] {
  if (moves.size === 0 && state.target === undefined) return [];
  const flag = stackFlagOf(state);
  const all = [...moves];
  const names = (some: typeof all) =>
    hostList(
      some.map(([name]) => name),
      SHOWN_HOSTS,
    );
  const moved = all.filter(([, move]) => changesCommit(move) && !state.isOfSettings);
  const needsPin = state.target !== undefined && state.target !== state.commit;
  const unpinned = state.target ? [] : moved.filter(([, { to }]) => to.commit !== state.commit);
  const packages = all.filter(
    ([, move]) => move.otherPackages && !(state.hasRequirementsFile && changesCommit(move)),
  );
  const settings = all.filter((one) => !moved.includes(one) && !packages.includes(one));
  const steps = [
    ...(needsPin ? [`  pulumi config set --path p2p:source.commit ${state.target}${flag}`] : []),
    ...(unpinned.length > 0
      ? [`  Choose one commit for all hosts, or leave ${names(unpinned)} out of runs with a limit.`]
      : []),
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
