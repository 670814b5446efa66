/** Reports what a command plans and achieves on each host, as text, as JSON and as an exit code. */

import { oneLine } from "../../../components/features/drain/text";
import { type HostFault } from "../../../components/fleet/conditions/outcome";
import { ALIKE, patternOf } from "../../../components/fleet/report/foldRecap";
import { describeFallback } from "../../../components/fleet/run/versions";
import { type PhaseResult } from "../../../components/host/connector";
import { wrap } from "../../../components/shared/columns";
import { groupBy } from "../../../components/shared/groupBy";
import { hostList, isCut, LARGE_FLEET, notAllNamed } from "../../../components/shared/hostList";
import { renderTable } from "../terminal/table";
import { colour, printJson, tableWidth } from "../terminal/terminal";
import { type OperateOptions } from "./options";

export type OperationOutcome =
  /** It would be changed, but the command was not confirmed. */
  | "planned"
  | "done"
  /** There was nothing to do. */
  | "unchanged"
  /** It trains, and was not restarted. */
  | "deferred"
  /** It is drained, and jobs still run. */
  | "draining"
  | "held"
  | "failed"
  | "unreachable"
  | "untrusted";

export interface HostResult {
  readonly host: string;
  readonly outcome: OperationOutcome;
  readonly detail: string;
  /** A deferred host goes back by itself after its job. */
  readonly isArmed?: true;
  /** True if it could not go back, and is drained until a run gives it the release. */
  readonly needsRun?: boolean;
  /** Chooses the next step, where the outcome does not. JSON lacks this and the following keys. */
  readonly cause?: Cause;
  /** The host has started the release, was not healthy with it, and has left it again. */
  readonly wasTried?: true;
  /** The part of the detail that describes its jobs. Hosts that differ only in this share a row. */
  readonly jobsText?: string;
}

type Cause =
  | HostFault
  | "not-installed"
  | "old-daemon"
  /** It is to lead, and has not taken over yet. */
  | "move-waits"
  /** A newer version of p2p-fleet has installed it. */
  | "too-new"
  /** It has no previous release that it may run. */
  | "no-way-back"
  /** It has made its pending switch during the command. */
  | "switched"
  /** Another host's failure has stopped the command. */
  | "after-failure"
  | "vote-needed";

export interface OperationReport<T extends HostResult = HostResult> {
  readonly confirmed: boolean;
  readonly interrupted: boolean;
  readonly hosts: readonly T[];
  /** What the operator should do or know next, one line each, as JSON has it. */
  readonly advice: readonly string[];
  /** A rollback could not record its pause of repair. JSON lacks this key and the next. */
  readonly lacksPause?: true;
  /** A shortened row still names these hosts. */
  readonly voters?: readonly string[];
}

const EXIT_CODES: Readonly<Record<OperationOutcome, number>> = {
  done: 0,
  unchanged: 0,
  deferred: 3,
  draining: 3,
  planned: 1,
  held: 1,
  failed: 1,
  unreachable: 1,
  untrusted: 1,
};

/** A row names at most this many hosts, if they need no attention. */
const SHOWN_HOSTS = 12;
/** A row of a large table names at most this many hosts, unless they have failed. */
const SHOWN_OF_MANY = 6;

const ALL_OF_PLAN = notAllNamed("--dry-run --json lists all");
const ALL_OF_RESULTS = notAllNamed("--json lists all; fleet status --full has their states");

export const INTERRUPTED = 130;

export const INTERRUPT_NOTICE =
  "hosts that have begun will finish, and no other begins; Ctrl-C again stops watching them";

/**
 * Turns a phase's result into the host's.
 * @param done the detail of a success
 */
export function resultOf(host: string, result: PhaseResult, done: string): HostResult {
  if (result.kind === "lost") return { host, outcome: "failed", detail: result.why };
  const { ok, outcome, error = outcome, notes, rollback, steps } = result.verdict;
  const jobsText = notes.join("; ") || "a job runs there";
  if (outcome === "deferred") return { host, outcome, detail: jobsText, jobsText };
  if (outcome === "blocked") return { host, outcome: "held", detail: error };
  if (ok) return { host, outcome: "done", detail: done };
  const hasCrashed = steps.some(
    ({ name, status }) => name === "service health" && status === "failed",
  );
  const state = rollback?.ok ? "is healthy" : "is not healthy either";
  const back = rollback ? `; it is back on ${describeFallback(rollback)}, which ${state}` : "";
  return {
    host,
    outcome: "failed",
    detail: `${error}${back}`,
    ...(rollback ? { wasTried: true } : hasCrashed && { cause: "crashed" }),
  };
}

export function exitCodeOf({
  hosts,
  interrupted,
}: Pick<OperationReport, "hosts" | "interrupted">): number {
  if (interrupted) return INTERRUPTED;
  const codes = hosts.map(({ outcome }) => EXIT_CODES[outcome]);
  return codes.includes(1) ? 1 : Math.max(0, ...codes);
}

/**
 * Renders the results as a table, in which hosts that are alike share a row. In a large table, so do hosts whose details
 * differ only in names and numbers. Failures are exempt from that, because no later command can show their errors.
 * @param planned what the table calls a planned change, such as `restart`
 */
export function renderResults(
  hosts: readonly HostResult[],
  voters: readonly string[] = [],
  planned?: string,
): string {
  const header = ["HOST", planned ? "PLAN" : "RESULT", "DETAIL"].map((name) => colour.bold(name));
  const isLarge = hosts.length > LARGE_FLEET;
  const isFolded = ({ outcome, cause }: HostResult): boolean =>
    isLarge && (outcome !== "failed" || cause === "not-installed");
  const shared = ({ detail, jobsText }: HostResult): string =>
    jobsText ? detail.replace(jobsText, "running jobs") : detail;
  const groups = groupBy(
    hosts,
    (one) => `${one.outcome} ${isFolded(one) ? patternOf(shared(one), [one.host]) : shared(one)}`,
    ([first], alike) => {
      const { outcome } = first;
      const names = alike.map(({ host }) => host);
      const usual = EXIT_CODES[outcome] === 0 ? SHOWN_HOSTS : Infinity;
      const shown = isFolded(first) ? SHOWN_OF_MANY : usual;
      const isSame = alike.every(({ detail }) => detail === first.detail);
      const others = alike.every((one) => shared(one) === shared(first)) ? "" : ALIKE;
      const row = [
        hostList(names, shown, voters),
        outcome === "planned" ? (planned ?? outcome) : paint(outcome),
        oneLine(isSame ? first.detail : shared(first)) + others,
      ];
      return { row, isShortened: isCut(names, shown, voters) };
    },
  );
  const table = renderTable([header, ...groups.map(({ row }) => row)], tableWidth());
  const hint = groups.some(({ isShortened }) => isShortened)
    ? wrap(planned ? ALL_OF_PLAN : ALL_OF_RESULTS, tableWidth(), "", "  ")
    : [];
  return `${[table, ...hint].join("\n")}\n`;
}

function paint(outcome: OperationOutcome): string {
  if (EXIT_CODES[outcome] === 0) return colour.green(outcome);
  return EXIT_CODES[outcome] === 3 || outcome === "held"
    ? colour.yellow(outcome)
    : colour.red(outcome);
}

/** Returns false if the report is only a plan, which was not carried out. */
export const hasEnded = (
  { confirmed, hosts }: OperationReport,
  { dryRun }: OperateOptions,
): boolean => confirmed || !(dryRun || hosts.some(({ outcome }) => outcome === "planned"));

const byName = <T extends HostResult>(hosts: readonly T[]): T[] =>
  hosts.toSorted((a, b) => (a.host < b.host ? -1 : 1));

function setExitCode(report: OperationReport, { dryRun }: OperateOptions): void {
  const judged = report.hosts.filter(({ outcome }) => !dryRun || outcome !== "planned");
  process.exitCode = exitCodeOf({ ...report, hosts: judged });
}

/** Prints the verdict, the hosts and the notes of a restart or a rollback, and sets the exit code. */
export function printEnding(
  verdict: string,
  report: OperationReport,
  options: OperateOptions,
  notes: readonly string[] = [],
): void {
  setExitCode(report, options);
  const wrapped = (text: string): string => `${wrap(text, tableWidth(), "", "  ").join("\n")}\n`;
  if (hasEnded(report, options))
    process.stdout.write(
      `${report.confirmed ? "\n" : ""}${wrapped(verdict)}${renderResults(byName(report.hosts), report.voters)}`,
    );
  for (const note of notes) process.stdout.write(wrapped(`Note: ${note}`));
}

/** Prints the report as JSON, or that of a drain as text, and sets the exit code. The plan was printed already. */
export function printReport<T extends HostResult>(
  report: OperationReport<T>,
  options: OperateOptions,
): void {
  setExitCode(report, options);
  const onlyForText = { cause: undefined, wasTried: undefined, jobsText: undefined };
  const hosts = byName(report.hosts);
  if (options.json)
    return printJson({
      ...report,
      hosts: hosts.map((one) => ({ ...one, ...onlyForText })),
      lacksPause: undefined,
      voters: undefined,
    });
  if (report.confirmed) process.stdout.write(`\n${renderResults(hosts, report.voters)}`);
  if (report.advice.length > 0) process.stdout.write(`\n${report.advice.join("\n")}\n`);
}

/** Prints a line of progress on standard error. */
export function tell(host: string, text: string): void {
  process.stderr.write(`${host}: ${oneLine(text)}\n`);
}
