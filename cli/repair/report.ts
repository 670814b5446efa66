/** What a pass did, and what it leaves to a person. Pure. */

import { hostList } from "../../components/fleet/report/hostList";
import { type OutcomeKind } from "../../components/fleet/report/outcome";
import { type Recap } from "../../components/fleet/report/report";
import { shortDigest } from "../../components/host/digest";
import { type FinishedPass } from "../../components/repair/state";

export interface HostGroup {
  readonly hosts: readonly string[];
  readonly state: OutcomeKind;
  readonly detail: string;
}

export interface PassReport {
  readonly outcome: "done" | "paused" | "locked" | "refused" | "failed" | "interrupted";
  /** A person has to act. */
  readonly needsPerson: boolean;
  /** Why nothing ran, or what concerns the whole fleet. */
  readonly reasons: readonly string[];
  /** In a dry run: what a pass would repair. */
  readonly repaired: readonly HostGroup[];
  readonly left: readonly HostGroup[];
  readonly movedLeader: FinishedPass["movedLeader"];
}

const SHOWN = 8;
const KEY_CHANGED = "the host key has changed";
const FAULTS: readonly OutcomeKind[] = ["failed", "held", "blocked", "untrusted"];
const WAITING: readonly OutcomeKind[] = ["deferred", "unreachable", "isolated"];

export function withoutRun(
  outcome: PassReport["outcome"],
  why: string,
  needsPerson = outcome === "refused" || outcome === "failed",
): PassReport {
  return { outcome, needsPerson, reasons: [why], repaired: [], left: [], movedLeader: null };
}

export function reportOf(recap: Recap, { kept, movedLeader }: FinishedPass): PassReport {
  const groups = (kinds: readonly OutcomeKind[]): HostGroup[] =>
    recap.groups
      .map(({ hosts, kind, summary, detail }): HostGroup => {
        // A host that is switched off may come back by itself; one with another key does not.
        const state = kind === "unreachable" && detail.includes(KEY_CHANGED) ? "untrusted" : kind;
        return { hosts, state, detail: summary ?? detail };
      })
      .filter(({ state }) => kinds.includes(state));
  const isRed = recap.light === "red";
  const reasons = [
    ...recap.reasons.filter((reason) => isRed || /failover/.test(reason)),
    ...(recap.notices ?? []).filter((notice) => /failover/.test(notice)),
    ...(kept.length > 0 ? [`only fleet up deletes ${hostList(kept, SHOWN)}`] : []),
  ];
  return {
    outcome: "done",
    needsPerson: isRed || groups(FAULTS).length > 0,
    reasons,
    repaired: groups(["changed", "planned"]),
    left: groups([...FAULTS, ...WAITING]),
    movedLeader,
  };
}

export function exitCodeOf({ outcome, needsPerson }: PassReport): number {
  if (outcome === "interrupted") return 130;
  if (needsPerson) return 1;
  return outcome === "done" ? 0 : 3;
}

function lineOf({ hosts, state, detail }: HostGroup): string {
  const word = { changed: "repaired", planned: "would repair" }[state as string] ?? "left";
  return `${word} ${hostList(hosts, SHOWN)}: ${detail || state}`;
}

function deeds({ repaired, movedLeader: moved }: PassReport): string[] {
  const move = moved ? [`the leader moves from ${moved.from} to ${moved.to}`] : [];
  return [...move, ...repaired.map(lineOf)];
}

const reasonLines = ({ outcome, reasons }: PassReport): string[] =>
  reasons.map((reason) => (outcome === "done" ? reason : `${outcome}: ${reason}`));

export function renderReport(report: PassReport): string {
  const lines = [...deeds(report), ...report.left.map(lineOf), ...reasonLines(report)];
  return `${lines.join("\n") || "Nothing to repair."}\n`;
}

/**
 * What the chat is told: every repair, and a problem only when it begins.
 * @param told digests of the problems that it knows of
 */
export function newsOf(
  report: PassReport,
  told: readonly string[],
): { readonly lines: string[]; readonly told: readonly string[] } {
  // Another run is at work. This pass knows nothing about the problems of the last.
  if (report.outcome === "locked" && !report.needsPerson) return { lines: [], told };
  const faults = report.left.filter(({ state }) => FAULTS.includes(state));
  const keyOf = (host: string, { state, detail }: HostGroup) =>
    shortDigest([host, state, steady(detail)]);
  const fresh = faults
    .map((one) => ({ ...one, hosts: one.hosts.filter((host) => !told.includes(keyOf(host, one))) }))
    .filter(({ hosts }) => hosts.length > 0);
  const reasons = reasonLines(report).map((line) => ({ line, key: shortDigest(steady(line)) }));
  return {
    lines: [
      ...deeds(report),
      ...fresh.map(lineOf),
      ...reasons.filter(({ key }) => !told.includes(key)).map(({ line }) => line),
    ],
    told: [
      ...reasons.map(({ key }) => key),
      ...faults.flatMap((one) => one.hosts.map((host) => keyOf(host, one))),
    ],
  };
}

/** Ages and counts change while the problem stays the same. */
const steady = (text: string): string => text.replace(/\b\d+( (s|min|h|d)\b)?/g, "");
