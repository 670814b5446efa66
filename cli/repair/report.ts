/**
 * Turns the result of a pass of `fleet repair` into its report and exit code, and decides what is new for the chat.
 * Pure.
 * Example: Every pass finds w1 held by a local edit, prints that, and exits with 1. Only the first posts it.
 * Rules: components/features/repair/README.md
 */

import { type Hindrance } from "../../components/features/repair/records";
import { type FinishedPass } from "../../components/features/repair/state";
import { type OutcomeKind, allReasons } from "../../components/fleet/conditions/outcome";
import { HOST_KEY_CHANGED } from "../../components/fleet/conditions/probe";
import { foldRows } from "../../components/fleet/report/foldRecap";
import { type Recap } from "../../components/fleet/report/report";
import { shortDigest } from "../../components/host/digest";
import { hostList, isCut, notAllNamed } from "../../components/shared/hostList";
import { type Fetched } from "./fetch";

export interface HostGroup {
  /** The code of the condition for which the hosts were left. */
  readonly code?: string;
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
  /** What a person has to renew. It is left out if there is nothing. */
  readonly renewals?: readonly string[];
  /** What `--fetch` has done. */
  readonly fetched?: Fetched;
}

const SHOWN = 8;
const NOT_ALL_NAMED = notAllNamed("--json lists all");
const FAULTS: readonly OutcomeKind[] = ["failed", "held", "blocked", "untrusted"];
const WAITING: readonly OutcomeKind[] = ["deferred", "unreachable", "isolated"];

export function withoutRun(
  outcome: PassReport["outcome"],
  why: string,
  needsPerson = outcome === "refused" || outcome === "failed",
): PassReport {
  return { outcome, needsPerson, reasons: [why], repaired: [], left: [], movedLeader: null };
}

export function reportOf(recap: Recap, pass: FinishedPass): PassReport {
  const { kept, movedLeader, renewals = [], news = [] } = pass;
  const groups = (kinds: readonly OutcomeKind[]): HostGroup[] =>
    recap.groups
      .map(({ hosts, kind, summary, detail, code, also }): HostGroup => {
        // A host that is switched off may come back by itself; one with another key does not.
        const state = code === HOST_KEY_CHANGED.code ? "untrusted" : kind;
        return {
          hosts,
          state,
          detail: summary ?? allReasons({ detail, also }),
          ...(code && { code }),
        };
      })
      .filter(({ state }) => kinds.includes(state));
  const isRed = recap.light === "red";
  const reasons = [
    ...recap.reasons.filter(
      (reason) => isRed || recap.forOperator?.includes(reason) || news.includes(reason),
    ),
    ...(recap.notices ?? []).filter((notice) => news.includes(notice)),
    ...(kept.length > 0 ? [`only fleet up deletes ${hostList(kept, SHOWN)}`] : []),
  ];
  return {
    outcome: "done",
    needsPerson: isRed || groups(FAULTS).length > 0,
    reasons: reasons.filter((reason) => !renewals.includes(reason)),
    repaired: groups(["changed", "planned"]),
    left: groups([...FAULTS, ...WAITING]),
    movedLeader,
    ...(renewals.length > 0 && { renewals }),
  };
}

/** Adds the result of `--fetch`. Its problem is a reason only if the pass could not go on with the files that it has. */
export function withFetched(report: PassReport, fetched: Fetched): PassReport {
  const isReason = fetched.problem !== null && !couldAct(report) && report.needsPerson;
  const reasons = [...report.reasons, ...(isReason ? [`--fetch: ${fetched.problem}`] : [])];
  return { ...report, reasons, fetched };
}

/**
 * Returns what keeps the passes from acting, for readers on other machines.
 * @param last stays if another run has the lock, because this pass has then learnt nothing
 */
export function hindranceOf(report: PassReport, last?: Hindrance): Hindrance | undefined {
  const { outcome, needsPerson, reasons } = report;
  if (outcome === "done") return undefined;
  if (outcome === "interrupted" || (outcome === "locked" && !needsPerson)) return last;
  // The advice after a semicolon is for the machine of the pass.
  return { outcome, why: reasons.map((reason) => reason.split("; ")[0]).join("; ") };
}

export function exitCodeOf({ outcome, needsPerson }: PassReport): number {
  if (outcome === "interrupted") return 130;
  if (needsPerson) return 1;
  return outcome === "done" ? 0 : 3;
}

/** Whether the pass got as far as the hosts, so that it would have repaired what it can. Only that is a sign of life. */
export const couldAct = ({ outcome }: PassReport): boolean => outcome === "done";

function lineOf({ hosts, state, detail }: HostGroup, shown: number): string {
  const word = { changed: "repaired", planned: "would repair" }[state as string] ?? "left";
  return `${word} ${hostList(hosts, shown)}: ${detail || state}`;
}

const moveLines = ({ movedLeader: moved }: PassReport): string[] =>
  moved ? [`the leader moves from ${moved.from} to ${moved.to}`] : [];

const reasonLines = ({ outcome, reasons }: PassReport): string[] =>
  reasons.map((reason) => (outcome === "done" ? reason : `${outcome}: ${reason}`));

export function renderReport(report: PassReport, isDryRun = false): string {
  const { renewals = [], fetched } = report;
  const verb = isDryRun ? "would take" : "took";
  const taken = (fetched?.taken ?? []).map((file) => `${verb} the confirmed ${file}`);
  const groups = [report.repaired, report.left].flatMap((rows) =>
    foldRows(rows, "detail", ({ state }) => state),
  );
  const hosts = groups.map((group) => lineOf(group, SHOWN));
  const hint = groups.some((group) => isCut(group.hosts, SHOWN)) ? [NOT_ALL_NAMED] : [];
  const lines = [...moveLines(report), ...hosts, ...hint, ...reasonLines(report)];
  return [...taken, lines.join("\n") || "Nothing to repair.", ...renewals, ""].join("\n");
}

export interface News {
  /** The worst first: a failover, the whole fleet's problems, the hosts' problems, and then the repairs. */
  readonly lines: string[];
  /** For each line, the digests of its problems. */
  readonly keys: readonly (readonly string[])[];
  /** Digests of the problems that the chat knows of once it has all lines. */
  readonly told: readonly string[];
}

/**
 * Returns what is posted to the chat: every repair, and a problem only when it begins.
 * @param told digests of the problems that it knows of
 */
export function newsOf(report: PassReport, told: readonly string[]): News {
  // Another run is at work. This pass knows nothing about the problems of the last.
  if (report.outcome === "locked" && !report.needsPerson) return { lines: [], keys: [], told };
  const known = new Set(told);
  const faults = FAULTS.flatMap((kind) => report.left.filter(({ state }) => state === kind));
  const keyOf = (host: string, { state, detail }: HostGroup) =>
    shortDigest([host, state, steady(detail)]);
  const keysOf = (group: HostGroup) => group.hosts.map((host) => keyOf(host, group));
  const fresh = faults
    .map((one) => ({ ...one, hosts: one.hosts.filter((host) => !known.has(keyOf(host, one))) }))
    .filter(({ hosts }) => hosts.length > 0);
  const reasons = [
    ...reasonLines(report).map((line) => ({ line, keys: [shortDigest(steady(line))] })),
    // These keep their date in the digest, or the expiry of the next credential would look like this one's.
    ...(report.renewals ?? []).map((line) => ({ line, keys: [shortDigest(line)] })),
  ];
  // A pass that could not act does not know whether a problem is over.
  const unchecked = couldAct(report) ? [] : told;
  const items = [
    ...moveLines(report).map((line) => ({ line, keys: [] })),
    ...reasons.filter(({ keys }) => !keys.some((key) => known.has(key))),
    ...fresh.map((group) => ({ line: lineOf(group, Infinity), keys: keysOf(group) })),
    ...report.repaired.map((group) => ({ line: lineOf(group, SHOWN), keys: [] })),
  ];
  return {
    lines: items.map(({ line }) => line),
    keys: items.map(({ keys }) => keys),
    told: [
      ...new Set([...unchecked, ...reasons.flatMap(({ keys }) => keys), ...faults.flatMap(keysOf)]),
    ],
  };
}

/** Returns what the chat knows of if only the first lines have arrived. The next pass sends the other problems. */
export function toldAfter({ keys, told }: News, arrived: number): string[] {
  const missing = new Set(keys.slice(arrived).flat());
  return told.filter((key) => !missing.has(key));
}

/** Removes times, ages and counts, with which every pass would post a problem again. A name such as `gpu-7` stays. */
const steady = (text: string): string =>
  text.replace(/(?<![a-z][\w.-]*)\d[\d.:TZ-]*( (s|min|h|d)\b)?/gi, "");
