/** Combines equal findings of several hosts into one. Pure. */

import { type Finding } from "./finding";

export interface FindingGroup {
  /** The group's first finding. */
  readonly finding: Finding;
  /** Hosts with the same finding, in the order of the file; empty for findings about the fleet. */
  readonly hosts: readonly string[];
}

/** Returns the host that a finding is about; undefined for findings about the fleet. */
export function hostOf({ path }: Pick<Finding, "path">): string | undefined {
  const match = /^hosts(?:\.([\w-]+)|\[("(?:[^"\\]|\\.)*")\])/.exec(path);
  return match?.[1] ?? match?.[2];
}

/**
 * Groups findings that differ only in their host.
 * @param sameness equal for findings that belong together; by default rule, message and hint
 */
export function groupFindings(
  findings: readonly Finding[],
  sameness: (finding: Finding) => string = wordsOf,
): FindingGroup[] {
  const groups = new Map<string, { finding: Finding; hosts: Set<string> }>();
  for (const finding of findings) {
    const host = hostOf(finding);
    const key = JSON.stringify([sameness(finding), host === undefined ? finding.path : null]);
    const group = groups.get(key) ?? { finding, hosts: new Set<string>() };
    groups.set(key, group);
    if (host !== undefined) group.hosts.add(host);
  }
  return [...groups.values()].map(({ finding, hosts }) => ({ finding, hosts: [...hosts] }));
}

function wordsOf({ code, message, hint }: Finding): string {
  return JSON.stringify([code, message, hint]);
}
