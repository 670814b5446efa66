/** Parses, validates and plans an inventory. Mistakes in the text are returned as findings, never thrown. */

import { type CheckedInventory } from "./checkedInventory";
import { type FindingCode } from "./codes";
import { parseInventory, type ParsedText } from "./document";
import { compareFindings, type Finding, formatPath, type Report, severityOf } from "./finding";
import { isMapping } from "./mapping";
import { isAnsibleYaml, type OtherFormat, recogniseText } from "./otherFormats";
import { withPathKeys } from "./pathKeys";
import { planFleet, type PlanOptions } from "./plan/planFleet";
import { type FleetPlan } from "./plan/types";
import { hostRules, planRules } from "./rules";
import { duplicateRules } from "./rules/duplicates";
import { checkPeerListSize } from "./rules/fanOut";
import { quotedBooleanRules } from "./rules/hostNotes";
import { readingRules } from "./rules/readings";
import { secretRules } from "./rules/secrets";
import { shellWord } from "./shellWord";
import { readUnvalidated } from "./unvalidated";

export interface Inventory {
  /** Undefined if the whole file cannot be used. */
  readonly plan: FleetPlan | undefined;
  readonly fleet: CheckedInventory | undefined;
  /** The file's values, unchecked. */
  readonly root?: unknown;
  /** All findings, in file order. */
  readonly findings: readonly Finding[];
}

/**
 * Checks and plans the inventory.
 *
 * @param file the file name to show in findings. The file itself is not read.
 */
export function loadInventory(text: string, file: string, options: PlanOptions = {}): Inventory {
  const parsed = parseInventory(text);
  const findings = parsed.reports.map((report) => ({
    severity: severityOf(report.code),
    code: report.code,
    path: formatPath(report.path ?? []),
    file,
    ...parsed.lineAndColumn(report.offset),
    message: report.message,
    hint: report.hint ?? null,
  }));
  const other = otherFormatOf(text, parsed);
  if (other)
    return { plan: undefined, fleet: undefined, findings: [otherFormatFinding(other, file)] };
  if (!parsed.document) return { plan: undefined, fleet: undefined, findings: sorted(findings) };

  const checked = checkFleet(parsed.document.root, options);
  const reports = [
    ...checked.reports,
    ...quotedBooleanRules(parsed.document.quotedBooleans),
    ...readingRules(parsed.document.readings),
    ...secretRules(parsed.document.root),
  ];
  const located = reports.map((report) => toFinding(report, file, parsed));
  return { ...checked, root: parsed.document.root, findings: sorted([...findings, ...located]) };
}

/** Finds the line of a report that no rule has made, because it depends on more than the file. */
export function locateReport(report: Report, text: string, file: string): Finding {
  return toFinding(report, file, parseInventory(text));
}

function otherFormatOf(text: string, { document }: ParsedText): OtherFormat | undefined {
  if (isAnsibleYaml(document?.root)) return "an Ansible inventory";
  return isMapping(document?.root) ? undefined : recogniseText(text);
}

function otherFormatFinding(format: OtherFormat, file: string): Finding {
  return {
    severity: severityOf("other-format"),
    code: "other-format",
    path: "",
    file,
    line: 1,
    column: 1,
    message: `this is ${format}, not an inventory of this project`,
    hint: `run fleet import ${shellWord(file)} to turn it into one`,
  };
}

interface Checked {
  readonly plan: FleetPlan | undefined;
  readonly fleet: CheckedInventory | undefined;
  readonly reports: readonly Report[];
}

/** Runs the rules on the entries, plans the hosts without errors, and then runs the rules on that plan. */
function checkFleet(root: unknown, options: PlanOptions): Checked {
  const { fleet: written, reports } = readUnvalidated(root, options.hasIdentities);
  if (!written) return { plan: undefined, fleet: undefined, reports };
  const raw = options.pathKeys ? withPathKeys(written, options.pathKeys) : written;
  const entryReports = [
    ...reports,
    ...[...raw.hosts.values()].flatMap((host) => hostRules(host, raw)),
    ...duplicateRules(raw),
  ];
  const sizeError = checkPeerListSize(raw);
  if (sizeError)
    return { plan: undefined, fleet: undefined, reports: [...entryReports, sizeError] };

  const fleet: CheckedInventory = { ...raw, refused: errorsByHost(entryReports) };
  const plan = planFleet(fleet, options);
  const planReports = planRules(fleet, raw, plan, options);
  // A rule about the plan can refuse a host (no relay can serve it). The plan is then made again without it.
  const allRefusals = errorsByHost([...entryReports, ...planReports]);
  if (allRefusals.size === fleet.refused.size)
    return { plan, fleet, reports: [...entryReports, ...planReports] };
  const finalFleet: CheckedInventory = { ...fleet, refused: allRefusals };
  const hostErrors = planReports.filter(
    (report) => isError(report.code) && hostOfReport(report) !== undefined,
  );
  const finalPlan = planFleet(finalFleet, options);
  const finalReports = planRules(finalFleet, raw, finalPlan, options);
  return {
    plan: finalPlan,
    fleet: finalFleet,
    reports: [...entryReports, ...hostErrors, ...finalReports],
  };
}

function sorted(findings: readonly Finding[]): Finding[] {
  return findings.toSorted(compareFindings);
}

function toFinding(report: Report, file: string, parsed: ParsedText): Finding {
  const offset = parsed.document?.offsetOf(report.path, report.atKey ?? false) ?? 0;
  return {
    severity: severityOf(report.code),
    code: report.code,
    path: formatPath(report.path),
    file,
    ...parsed.lineAndColumn(offset),
    message: report.message,
    hint: report.hint ?? null,
  };
}

/** Returns the error messages of each host. They omit line numbers, so reordering the file does not change the plan. */
function errorsByHost(reports: readonly Report[]): Map<string, string[]> {
  const refused = new Map<string, string[]>();
  for (const report of reports) {
    const name = hostOfReport(report);
    if (name === undefined || !isError(report.code)) continue;
    const keyInEntry = formatPath(report.path.slice(2));
    const text = keyInEntry === "" ? report.message : `${keyInEntry}: ${report.message}`;
    const messages = refused.get(name);
    if (messages) messages.push(text);
    else refused.set(name, [text]);
  }
  for (const texts of refused.values()) texts.sort();
  return refused;
}

/** Returns the host that the report is about. */
function hostOfReport({ path: [top, name] }: Report): string | undefined {
  return top === "hosts" && typeof name === "string" ? name : undefined;
}

function isError(code: FindingCode): boolean {
  return severityOf(code) === "error";
}
