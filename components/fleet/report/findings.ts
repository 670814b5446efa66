/** Sums up the inventory's findings for a run, in few lines. Pure. */

import { type Finding, formatFinding } from "../../../hosts/finding";
import { type FindingGroup, groupFindings } from "../../../hosts/findingGroups";
import { hostList } from "../../shared/hostList";

/** At most this many groups are shown for a rule. Findings with different values are different groups. */
const SHOWN_GROUPS = 3;
const SHOWN_HOSTS = 12;

/** Returns one line for each group, and one for the rest of a rule. `fleet check` shows all. */
export function summarizeFindings(findings: readonly Finding[], file: string): string[] {
  const byRule = new Map<string, FindingGroup[]>();
  for (const group of groupFindings(findings)) {
    const { code } = group.finding;
    byRule.set(code, [...(byRule.get(code) ?? []), group]);
  }
  return [...byRule].flatMap(([code, groups]) => {
    // "1 more" takes a line too, so a single one is shown in its place.
    const shown = groups.length === SHOWN_GROUPS + 1 ? groups.length : SHOWN_GROUPS;
    const more = groups.length - shown;
    return [
      ...groups.slice(0, shown).map(lineOf),
      ...(more > 0 ? [`${file}: ${more} more like these (${code}): npx fleet check ${file}`] : []),
    ];
  });
}

const hintOf = ({ hint }: Finding): string => (hint === null ? "" : ` (${hint})`);

/** Returns a finding with its place and its hint. */
export const findingLine = (finding: Finding): string => formatFinding(finding) + hintOf(finding);

function lineOf({ finding, hosts }: FindingGroup): string {
  if (hosts.length < 2) return findingLine(finding);
  return `${finding.file}: ${hostList(hosts, SHOWN_HOSTS)}: ${finding.message}${hintOf(finding)}`;
}
