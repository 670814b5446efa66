/** Renders an inventory's findings as text: errors first, and equal findings of several hosts merged. */

import { type Finding, formatFinding, type Severity } from "../../hosts/finding";
import { type FindingGroup, groupFindings, hostOf } from "../../hosts/findingGroups";
import { renderList } from "../shared/terminal/table";
import { colour } from "../shared/terminal/terminal";

const SEVERITIES: readonly Severity[] = ["error", "warning", "info"];
const PAINT: Readonly<Record<Severity, (text: string) => string>> = {
  error: colour.red,
  warning: colour.yellow,
  info: colour.dim,
};
const INDENT = " ".repeat(10);
const MAX_NAMES = 30;

export function renderFindings(findings: readonly Finding[], width: number): string[] {
  return SEVERITIES.flatMap((severity) => {
    const groups = groupFindings(
      findings.filter((finding) => finding.severity === severity),
      kindOf,
    );
    return groups.flatMap((group) => renderGroup(group, width));
  });
}

/**
 * Returns the key by which findings are merged. Errors have to be equal; others may differ in numbers and quoted texts.
 */
function kindOf({ code, path, message, severity }: Finding): string {
  const key = /\.\w+$/.exec(path.replace(/^hosts(\.[\w-]+|\["(?:[^"\\]|\\.)*"\])/, ""))?.[0] ?? "";
  const shown =
    severity === "error" ? message : message.replace(/"(?:[^"\\]|\\.)*"|\d[\d.]*/g, "…");
  return JSON.stringify([code, key, shown]);
}

function renderGroup(group: FindingGroup, width: number): string[] {
  const { finding, hosts } = group;
  const label = PAINT[finding.severity](finding.severity.padEnd(7));
  const line = `  ${label} ${formatFinding(finding)} ${colour.dim(`[${finding.code}]`)}`;
  const others = hosts.slice(1, MAX_NAMES + 1);
  const more = hosts.length - 1 - others.length;
  const words = [...others, ...(more > 0 ? [`and ${more} more (--json lists all)`] : [])];
  const hint = hintOf(group);
  return [
    line,
    ...(words.length > 0 ? [renderList(`${INDENT}also `, words, width)] : []),
    ...(hint === null ? [] : [`${INDENT}${hint.replace(/(?<=^|: )fleet /, "npx $&")}`]),
  ];
}

/** Returns the first host's hint, or `fleet trust --all` if several hosts have to be trusted. */
function hintOf({ finding, hosts }: FindingGroup): string | null {
  const own = `fleet trust ${hostOf(finding)}`;
  return hosts.length > 1 && finding.hint?.startsWith(own)
    ? finding.hint.replace(own, "fleet trust --all")
    : finding.hint;
}
