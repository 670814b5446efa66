/** Compares the commit of `fleet deploy` with those that the hosts run. Pure. */

import { counted } from "../../components/fleet/common/amounts";
import { matchesLimit } from "../../components/fleet/common/limit";
import { type RunRecap } from "../../components/fleet/report/commits";
import { clip } from "../../components/shared/columns";
import { groupBy } from "../../components/shared/groupBy";
import { hostList } from "../../components/shared/hostList";
import { type Deployment } from "./deployment";
import { short, titleOf } from "./lines";
import { type Between, type TargetCommit } from "./repository";

const SHOWN_COMMITS = 12;
const SHOWN_HOSTS = 3;

export interface RunningCommit {
  readonly commit: string;
  readonly hosts: readonly string[];
  /** This is false if only the stack's state says that the hosts run it. */
  readonly isProbed: boolean;
}

export interface Replaced extends RunningCommit {
  /** This is null if the repository cannot tell. */
  readonly between: Between | null;
}

/** Returns the commits other than the target that the hosts within the limit run, or have checked out. */
export function runningCommits({ target, limit }: Deployment, preview: RunRecap): RunningCommit[] {
  const found = (preview.commits ?? [])
    .filter(({ host }) => matchesLimit(host, limit ?? []))
    .flatMap(({ host, commit, checkout, stored }) =>
      [commit, checkout, stored].flatMap((one) =>
        one && one !== target.commit ? { host, commit: one, isProbed: stored === undefined } : [],
      ),
    );
  return groupBy(
    found,
    ({ commit, isProbed }) => `${commit} ${isProbed}`,
    ([{ commit, isProbed }], alike) => ({ commit, isProbed, hosts: alike.map(({ host }) => host) }),
  );
}

/** Returns whether this run may take changes back. It does not touch a host that could not be probed. */
export function mayTakeBack({ isProbed, between }: Replaced): boolean {
  return isProbed && between?.dropped.length !== 0;
}

/** Lists the commits that the target takes back, and then those that it adds. */
export function historyLines(
  target: TargetCommit,
  replaced: readonly Replaced[],
  width: number,
): string[] {
  const title = titleOf(target);
  const lost = replaced.flatMap(({ commit, hosts, isProbed, between }) => {
    const place = `${short(commit)} on ${hostList(hosts, SHOWN_HOSTS)}${isProbed ? "" : " (by the state)"}`;
    if (between === null) return [`${title} replaces ${place}; the commits between are not known.`];
    const { dropped } = between;
    return listed(
      `${title} takes back ${counted(dropped.length, "commit")} of ${place}:`,
      dropped,
      width,
    );
  });
  const behind = replaced.filter(({ isProbed, between }) => isProbed && between?.added.length);
  const added = [...new Set(behind.flatMap(({ between }) => between?.added ?? []))];
  const bases = behind.map(({ commit }) => short(commit));
  const heading = `${title} adds ${counted(added.length, "commit")} to ${hostList(bases, SHOWN_HOSTS)}:`;
  return [...lost, ...listed(heading, added, width)];
}

/** Shortens a long list. One line too many is kept, because "and 1 more" would take a line too. */
function listed(heading: string, commits: readonly string[], width: number): string[] {
  const more = commits.length - SHOWN_COMMITS;
  const shown = more > 1 ? [...commits.slice(0, SHOWN_COMMITS), `and ${more} more`] : commits;
  return commits.length === 0 ? [] : [heading, ...shown.map((line) => clip(`  ${line}`, width))];
}
