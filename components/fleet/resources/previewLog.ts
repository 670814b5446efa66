/**
 * Collects a preview's warnings, and what `up` would do at an API, for its plan. A preview that ends without a plan logs
 * its warnings as one message, because Pulumi prints the first line of every message twice if it has no terminal.
 */

import { AsyncLocalStorage } from "node:async_hooks";
import * as pulumi from "@pulumi/pulumi";
import { groupBy } from "../../shared/groupBy";
import { hostList } from "../../shared/hostList";
import { singleLine } from "../../shared/untrusted";
import { counted } from "../common/amounts";
import { withFlags } from "../common/overrides";
import { type Change, type PlanEntry, type PlanRemarks } from "../common/planTypes";
import { isRunByFleet } from "../common/recapFile";
import { type Outcome } from "../conditions/outcome";

interface Warning {
  readonly text: string;
  readonly host?: string | undefined;
}

interface PreviewLog {
  readonly warnings: Warning[];
  readonly entries: PlanEntry[];
  /** Has the inventory's findings until a plan takes them over. */
  findings?: PlanRemarks | undefined;
}

const logs = new AsyncLocalStorage<PreviewLog>();

const SHOWN_HOSTS = 12;

const forUser = (text: string): string => (isRunByFleet() ? withFlags(text) : text);

/** Runs one fleet's work. In a preview, the warnings that no plan has taken are logged at the end. */
export function withPreviewLog<T>(work: () => Promise<T>): Promise<T> {
  if (!pulumi.runtime.isDryRun()) return work();
  return logs.run({ warnings: [], entries: [] }, () => work().finally(logRest));
}

function logRest(): void {
  const { errors = [], warnings = [] } = logs.getStore()?.findings ?? {};
  logErrors(errors);
  const lines = [...warnings, ...takeWarnings()];
  if (lines.length > 0)
    void pulumi.log.warn(
      [`this preview has ${counted(lines.length, "warning")}`, ...lines].join("\n  "),
    );
}

/** With the severity of an error, Pulumi would call the run failed, although it goes on and exits with 0. */
function logErrors(errors: readonly string[]): void {
  if (errors.length > 0) void pulumi.log.info(["Errors in the inventory:", ...errors].join("\n  "));
}

/** Logs the inventory's findings, or keeps them for the end of a preview. */
export function logFindings(findings: PlanRemarks): void {
  const log = logs.getStore();
  if (log) return void (log.findings = findings);
  logErrors(findings.errors);
  for (const line of findings.warnings) warn(line);
}

/** Logs a warning, or keeps it for the end of a preview. */
export function warn(text: string, about: { host?: string; row?: pulumi.Resource } = {}): void {
  const log = logs.getStore();
  if (log) log.warnings.push({ text, host: about.host });
  else void pulumi.log.warn(forUser(text), about.row);
}

/** Announces a change that no host's drift shows, such as one at an API. A preview has it in the plan, and `up` logs it. */
export function announce(
  text: string,
  section: "outside" | "irreversible" = "outside",
  hosts: readonly string[] = [],
  precaution?: string,
): void {
  const log = logs.getStore();
  if (log) log.entries.push({ section, hosts, text, ...(precaution && { precaution }) });
  else void pulumi.log.warn(hosts.length === 0 ? text : `${hosts.join(", ")}: ${text}`);
}

/** Announces a change outside the hosts with a list, of which the plan shows the first lines. */
export function announceList(name: string, text: string, lines: readonly string[]): void {
  const log = logs.getStore();
  if (log) log.entries.push({ section: "outside", hosts: [], name, text, lines });
  else void pulumi.log.warn([`${name}: ${text}`, ...lines.map(singleLine)].join("\n  "));
}

/** Puts changes outside the hosts into a preview's plan. `up` says nothing, because their resources' steps show them. */
export function planOutside(changes: readonly Change[]): void {
  for (const change of changes)
    logs.getStore()?.entries.push({ ...change, section: "outside", hosts: [] });
}

/** Puts a change of a host's role into a preview's plan. */
export function planRole(change: Change): void {
  logs.getStore()?.entries.push({ ...change, section: "members", hosts: [] });
}

/** Tells a preview's plan that it could not look at something, so that it does not claim that nothing changes. */
export function leaveOut(name: string, why: string): void {
  logs.getStore()?.entries.push({ section: "leftOut", hosts: [], name, text: why });
}

export function announcedChanges(): readonly PlanEntry[] {
  return logs.getStore()?.entries ?? [];
}

/**
 * Hands the kept warnings over, except those that the plan or the recap has, and the inventory's findings.
 * @param covered texts that the plan has
 */
export function takeWarnings(
  outcomes: readonly Outcome[] = [],
  covered: readonly string[] = [],
): string[] {
  const log = logs.getStore();
  if (!log) return [];
  log.findings = undefined;
  const isRepeated = ({ text, host }: Warning): boolean => {
    const outcome = outcomes.find((one) => one.host === host);
    if (!outcome) return false;
    const isReason = outcome.code !== undefined && text.startsWith(outcome.detail);
    return isReason || outcome.notes.includes(text) || covered.includes(text);
  };
  return groupBy(
    log.warnings.splice(0).filter((warning) => !isRepeated(warning)),
    ({ text }) => text,
    ([{ text }], alike) => {
      const hosts = [...new Set(alike.flatMap(({ host }) => host ?? []))].sort();
      return hosts.length === 0 ? text : `${hostList(hosts, SHOWN_HOSTS)}: ${text}`;
    },
  ).map(forUser);
}
