/** Groups identical findings of several hosts, so that each is shown once. */

import { type Finding } from "./finding";

export interface FindingGroup {
  /** The group's first finding. */
  readonly finding: Finding;
  /** Lists the hosts that have this finding, in file order. It is empty for a finding about the whole fleet. */
  readonly hosts: readonly string[];
}

/** Returns the host that a finding is about; undefined for findings about the fleet. */
export function hostOf({ path }: Pick<Finding, "path">): string | undefined {
  const match = /^hosts(?:\.([\w-]+)|\[("(?:[^"\\]|\\.)*")\])/.exec(path);
  return match?.[1] ?? match?.[2];
}

/**
 * Groups findings that differ only in their host.
 * @param groupKeyOf returns the same key for findings that belong together. By default, it uses the rule, message and
 * hint.
 */
export function groupFindings(
  findings: readonly Finding[],
  groupKeyOf: (finding: Finding) => string = defaultGroupKey,
): FindingGroup[] {
  const groups = new Map<string, { finding: Finding; hosts: Set<string> }>();
  for (const finding of findings) {
    const host = hostOf(finding);
    const key = JSON.stringify([groupKeyOf(finding), host === undefined ? finding.path : null]);
    const group = groups.getOrInsert(key, { finding, hosts: new Set() });
    if (host !== undefined) group.hosts.add(host);
  }
  return [...groups.values()].map(({ finding, hosts }) => ({ finding, hosts: [...hosts] }));
}

function defaultGroupKey({ code, message, hint }: Finding): string {
  return JSON.stringify([code, message, hint]);
}
