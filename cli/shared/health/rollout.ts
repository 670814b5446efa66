/** Finds which commit runs where, and how far the stack's commit has come. Pure. */

import { shortCommit } from "../../../components/fleet/run/versions";
import { type Facts } from "../../../components/host/facts";
import { type PendingSwitch } from "../../../components/host/facts/pending";
import { groupBy } from "../../../components/shared/groupBy";
import { hostList } from "../../../components/shared/hostList";

const SHOWN_HOSTS = 3;

/** These keys are part of a host's status. */
export interface HostRelease {
  /** The commit of its checkout; left out if that is unknown. */
  readonly commit?: string;
  /** Left out unless it is switching to another release, or was interrupted in that. */
  readonly switching?: true;
  /** Left out unless a run has told it to switch by itself after its job. */
  readonly pendingSwitch?: PendingSwitch;
}

type ReleaseHost = HostRelease & { readonly host: string };

export interface Rollout {
  /** `p2p:source.commit`; null without one. */
  readonly commit: string | null;
  /** The hosts that run it. */
  readonly done: readonly string[];
  readonly switching: readonly string[];
  /** The hosts that run another commit. */
  readonly pending: readonly string[];
}

export function hostRelease({
  source,
  release,
  pendingSwitch,
}: Pick<Facts, "source" | "release" | "pendingSwitch">): HostRelease {
  return {
    ...(source ? { commit: source.commit } : {}),
    ...(release.unfinished ? { switching: true } : {}),
    ...(pendingSwitch ? { pendingSwitch } : {}),
  };
}

/** Returns the rollout's progress, or undefined if no host is switching, and none is known to run another commit. */
export function rolloutOf(
  hosts: readonly ReleaseHost[],
  commit: string | null,
): Rollout | undefined {
  const names = (some: readonly ReleaseHost[]) => some.map(({ host }) => host);
  const switching = names(hosts.filter((one) => one.switching));
  const settled = commit === null ? [] : hosts.filter((one) => one.commit && !one.switching);
  const pending = names(settled.filter((one) => one.commit !== commit));
  if (switching.length === 0 && pending.length === 0) return undefined;
  return {
    commit,
    done: names(settled.filter((one) => one.commit === commit)),
    switching,
    pending,
  };
}

export function describeRollout({ commit, done, switching, pending }: Rollout): string {
  const verb = switching.length === 1 ? "is" : "are";
  const now = `${hostList(switching, SHOWN_HOSTS)} ${verb} switching to another release`;
  if (commit === null) return now;
  const total = done.length + switching.length + pending.length;
  const share = done.length === 0 ? "no host" : `${done.length} of ${total} hosts`;
  const reached = `the stack's commit ${shortCommit(commit)} runs on ${share}`;
  if (switching.length > 0) return `${reached}; ${now}`;
  return done.length === 0 ? reached : `${reached}, but not on ${hostList(pending, SHOWN_HOSTS)}`;
}

/** Returns the commits that hosts run, the most common one first. */
export function commitsOf(hosts: readonly ReleaseHost[]): { commit: string; hosts: string[] }[] {
  return groupBy(
    hosts.flatMap(({ host, commit }) => (commit === undefined ? [] : [{ host, commit }])),
    ({ commit }) => commit,
    ([{ commit }], members) => ({ commit, hosts: members.map(({ host }) => host) }),
  ).sort((a, b) => b.hosts.length - a.hosts.length);
}

/** Returns a text such as `1a2b3c4 on 40 hosts, 5d6e7f8 on h1`, which is empty if no commit is known. */
export function describeCommits(hosts: readonly ReleaseHost[]): string {
  const parts = commitsOf(hosts).map(({ commit, hosts: names }) => {
    const where = names.length === 1 ? names.join("") : `${names.length} hosts`;
    return `${shortCommit(commit)} on ${where}`;
  });
  return hostList(parts, SHOWN_HOSTS);
}
