/** Reports what a command plans and achieves on each host, as text, as JSON and as an exit code. */

import { oneLine } from "../../components/features/drain/text";
import { describeFallback } from "../../components/fleet/report/versions";
import { type PhaseResult } from "../../components/host/connector";
import { renderTable } from "../table";
import { colour, printJson, tableWidth } from "../terminal";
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
}

export interface OperationReport<T extends HostResult = HostResult> {
  readonly confirmed: boolean;
  readonly interrupted: boolean;
  readonly hosts: readonly T[];
  /** What the operator should do or know next, one line each. */
  readonly advice: readonly string[];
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

export const INTERRUPTED = 130;

export const INTERRUPT_NOTICE =
  "hosts that have begun will finish, and no other begins; Ctrl-C again stops watching them";

/**
 * Turns a phase's result into the host's.
 * @param done the detail of a success
 */
export function resultOf(host: string, result: PhaseResult, done: string): HostResult {
  if (result.kind === "lost") return { host, outcome: "failed", detail: result.why };
  const { ok, outcome, error = outcome, notes, rollback } = result.verdict;
  if (outcome === "deferred") return { host, outcome, detail: notes.join("; ") };
  if (outcome === "blocked") return { host, outcome: "held", detail: error };
  if (ok) return { host, outcome: "done", detail: done };
  const state = rollback?.ok ? "is healthy" : "is not healthy either";
  const back = rollback ? `; it is back on ${describeFallback(rollback)}, which ${state}` : "";
  return { host, outcome: "failed", detail: `${error}${back}` };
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
 * Renders the results as a table.
 * @param planned what the table calls a planned change, such as `restart`
 */
export function renderResults(hosts: readonly HostResult[], planned?: string): string {
  const header = ["HOST", planned ? "PLAN" : "RESULT", "DETAIL"].map((name) => colour.bold(name));
  const rows = hosts.map(({ host, outcome, detail }) => [
    host,
    outcome === "planned" ? (planned ?? outcome) : paint(outcome),
    oneLine(detail),
  ]);
  return `${renderTable([header, ...rows], tableWidth())}\n`;
}

function paint(outcome: OperationOutcome): string {
  if (EXIT_CODES[outcome] === 0) return colour.green(outcome);
  return EXIT_CODES[outcome] === 3 || outcome === "held"
    ? colour.yellow(outcome)
    : colour.red(outcome);
}

/** Prints the end of a command, and sets its exit code. The plan was printed already. */
export function printReport<T extends HostResult>(
  report: OperationReport<T>,
  { json, dryRun }: OperateOptions,
): void {
  const judged = report.hosts.filter(({ outcome }) => !dryRun || outcome !== "planned");
  process.exitCode = exitCodeOf({ ...report, hosts: judged });
  const hosts = [...report.hosts].sort((a, b) => (a.host < b.host ? -1 : 1));
  if (json) return printJson({ ...report, hosts });
  if (report.confirmed) process.stdout.write(`\n${renderResults(hosts)}`);
  if (report.advice.length > 0) process.stdout.write(`\n${report.advice.join("\n")}\n`);
}

/** Prints a line of progress on standard error. */
export function tell(host: string, text: string): void {
  process.stderr.write(`${host}: ${oneLine(text)}\n`);
}
