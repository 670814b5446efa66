/** Sums up the inventory's findings for a run, in few lines. Pure. */

import { type Finding, formatFinding } from "../../../hosts/finding";
import { type FindingGroup, groupFindings } from "../../../hosts/findingGroups";
import { shellWord } from "../../../hosts/shellWord";
import { hostList } from "../../shared/hostList";
import { type PlanRemarks } from "./planTypes";

/** At most this many groups are shown for a rule. Findings with different values are different groups. */
const SHOWN_GROUPS = 3;
const SHOWN_HOSTS = 12;

/** These warnings say who can reach or read a host. Like errors, they are shown in full in every run. */
const ABOUT_ACCESS: readonly Finding["code"][] = [
  "exposed",
  "secret-in-file",
  "duplicate-host-key",
  "unnamed-source",
  "no-address",
  "voter-unroutable",
];

const keyOf = ({ code, path }: Finding): string => `${code} ${path}`;

const warningsAmong = (findings: readonly Finding[]): Finding[] =>
  findings.filter(({ severity }) => severity === "warning");

/** Returns what tells each warning from the others, whatever its line and its wording are. */
export const warningKeys = (findings: readonly Finding[]): string[] => [
  ...new Set(warningsAmong(findings).map(keyOf)),
];

/** Says what a plan's warnings are compared with. */
export interface Baseline {
  /** The result of `warningKeys` there. */
  readonly keys: readonly string[];
  /** Names it, such as `the last up`. */
  readonly since: string;
  /** This command lists all findings. */
  readonly command: string;
}

/** Sorts the findings into errors, warnings that a reader has to see, and warnings that were there before. */
export function findingRemarks(
  findings: readonly Finding[],
  file: string,
  baseline?: Baseline,
): PlanRemarks {
  const known = new Set(baseline?.keys);
  const isOld = (one: Finding) => known.has(keyOf(one)) && !ABOUT_ACCESS.includes(one.code);
  const warnings = warningsAmong(findings);
  const old = warnings.filter(isOld);
  return {
    errors: groupFindings(findings.filter(({ severity }) => severity === "error")).map(lineOf),
    warnings: summarizeFindings(
      warnings.filter((one) => !isOld(one)),
      file,
    ),
    ...(baseline &&
      old.length > 0 && {
        standing: {
          count: old.length,
          lines: groupFindings(old).map(lineOf),
          since: baseline.since,
          command: baseline.command,
        },
      }),
  };
}

/** Returns one line for each group, and one for the rest of a rule. `fleet check` shows all. */
export function summarizeFindings(findings: readonly Finding[], file: string): string[] {
  const byRule = Map.groupBy(groupFindings(findings), ({ finding }) => finding.code);
  return [...byRule].flatMap(([code, groups]) => {
    // Each clone of one disk has a warning of its own about their host key, and all of them say the same.
    const isPerClone = code === "duplicate-host-key";
    // "1 more" takes a line too, so a single one is shown in its place.
    const isWhole =
      groups.length === SHOWN_GROUPS + 1 || (ABOUT_ACCESS.includes(code) && !isPerClone);
    const shown = isWhole ? groups.length : SHOWN_GROUPS;
    const more = groups.length - shown;
    const others = groups.slice(shown).flatMap(({ hosts }) => hosts);
    const who = isPerClone ? `${hostList(others, SHOWN_HOSTS)}: ` : "";
    return [
      ...groups.slice(0, shown).map(lineOf),
      ...(more > 0
        ? [`${file}: ${who}${more} more like these (${code}): npx fleet check ${shellWord(file)}`]
        : []),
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
