/**
 * Collects a preview's warnings, and what `up` would do at an API. Without a terminal, Pulumi prints the first line of
 * every message twice, so a preview logs all its warnings as one message.
 */

import { AsyncLocalStorage } from "node:async_hooks";
import * as pulumi from "@pulumi/pulumi";
import { groupBy } from "../../../shared/groupBy";
import { hostList } from "../../../shared/hostList";
import { singleLine } from "../../../shared/untrusted";
import { withFlags } from "../../overrides";
import { counted } from "../../report/amounts";
import { type Outcome, type OutcomeKind } from "../../report/outcome";
import { isRunByFleet } from "../../report/recapFile";
import { type Change, type PlanEntry } from "../types";

interface Warning {
  readonly text: string;
  readonly host?: string | undefined;
}

const logs = new AsyncLocalStorage<{ warnings: Warning[]; entries: PlanEntry[] }>();

const SHOWN_HOSTS = 12;

/** The recap says all that there is to say about hosts with these outcomes. */
const NOT_REACHED: readonly OutcomeKind[] = ["unreachable", "unchecked", "untrusted", "limited"];

const forUser = (text: string): string => (isRunByFleet() ? withFlags(text) : text);

/** Runs one fleet's work. In a preview, its warnings are logged at the end, also if it fails. */
export function withPreviewLog<T>(work: () => Promise<T>): Promise<T> {
  if (!pulumi.runtime.isDryRun()) return work();
  return logs.run({ warnings: [], entries: [] }, () => work().finally(() => logWarnings()));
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
): void {
  const log = logs.getStore();
  if (log) log.entries.push({ section, hosts, text });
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

/** Tells a preview's plan that it could not look at something, so that it does not claim that nothing changes. */
export function leaveOut(name: string, why: string): void {
  logs.getStore()?.entries.push({ section: "leftOut", hosts: [], name, text: why });
}

export function announcedChanges(): readonly PlanEntry[] {
  return logs.getStore()?.entries ?? [];
}

/**
 * Logs the kept warnings, except those that the plan or the recap has.
 * @param covered texts that the plan has
 */
export function logWarnings(
  outcomes: readonly Outcome[] = [],
  covered: readonly string[] = [],
): void {
  const isRepeated = ({ text, host }: Warning): boolean => {
    const outcome = outcomes.find((one) => one.host === host);
    if (!outcome) return false;
    const isReason = NOT_REACHED.includes(outcome.kind) && text.startsWith(outcome.detail);
    return isReason || outcome.notes.includes(text) || covered.includes(text);
  };
  const lines = groupBy(
    (logs.getStore()?.warnings.splice(0) ?? []).filter((warning) => !isRepeated(warning)),
    ({ text }) => text,
    ([{ text }], alike) => {
      const hosts = [...new Set(alike.flatMap(({ host }) => host ?? []))].sort();
      return hosts.length === 0 ? text : `${hostList(hosts, SHOWN_HOSTS)}: ${text}`;
    },
  );
  if (lines.length > 0)
    void pulumi.log.warn(
      [`this preview has ${counted(lines.length, "warning")}`, ...lines.map(forUser)].join("\n  "),
    );
}
