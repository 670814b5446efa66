/** Shows the fleet or one host, once or until Ctrl-C. */

import { existsSync, statSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { splitPatterns } from "../../components/fleet/common/limit";
import { commandLine } from "../../components/fleet/next/commandLine";
import { suggestFrom } from "../../hosts/suggestions";
import { loadStatus, type LoadStatusOptions } from "../shared/advice/loadStatus";
import { exitCodeOf } from "../shared/health/exitCode";
import { type FleetStatus } from "../shared/health/fleetStatus";
import { byProvider } from "../shared/health/providers";
import { asProblem } from "../shared/health/refused";
import { loadSubject, runWhy, type Subject } from "../shared/oneHost/explainHost";
import { type LimitOptions } from "../shared/options/limitOption";
import { positive } from "../shared/options/positive";
import { printJson, safeJson, tableWidth } from "../shared/terminal/terminal";
import { UsageError } from "../shared/terminal/usageError";
import { PageFile } from "./pageFile";
import { renderScreen } from "./screen";
import { renderStatus } from "./text";

export interface StatusOptions extends LoadStatusOptions, LimitOptions {
  readonly full?: boolean;
  readonly json?: boolean;
  readonly html?: string;
  readonly strict?: boolean;
  readonly watch?: boolean;
  readonly every: string;
}

/**
 * Runs `fleet status`.
 * @param given an inventory, or a host's name
 */
export async function runStatus(given: string | undefined, options: StatusOptions): Promise<void> {
  const pause = options.watch ? positive("--every", options.every) : undefined;
  if (pause !== undefined && given === "-")
    throw new UsageError("--watch reads the inventory again for each probe: name a file");
  const isHost = given !== undefined && !meansFile(given);
  const page = options.html === undefined ? undefined : new PageFile(options.html, pause);
  const show = () => (isHost ? showHost(given, options) : showFleet(given, options, page));
  // A mistake in the first pass ends the command, because its operator is still there to correct it.
  await show();
  while (pause !== undefined) {
    await sleep(pause * 1000);
    await show().catch((error: unknown) => showFailure(error, pause, page));
  }
}

/** Reports a failed pass of `--watch`, such as one that has read the inventory in the middle of an edit. */
function showFailure(error: unknown, pause: number, page: PageFile | undefined): void {
  const hint = error instanceof UsageError && error.hint ? ` (${error.hint})` : "";
  const failure = `${error instanceof Error ? error.message : String(error)}${hint}`;
  process.stderr.write(`fleet: this probe has failed: ${failure}; trying again in ${pause} s\n`);
  try {
    page?.markFailed(failure);
  } catch (another) {
    // The page then keeps its time, by which a browser shows that it is old.
    if (!(another instanceof UsageError)) throw another;
  }
}

/**
 * Returns whether the argument names a file. A folder does not count: a self-managed node's may have its host's name.
 */
function meansFile(word: string): boolean {
  return /^-$|\/|\.ya?ml$/.test(word) || (existsSync(word) && !statSync(word).isDirectory());
}

async function showFleet(
  file: string | undefined,
  options: StatusOptions,
  page: PageFile | undefined,
): Promise<void> {
  const limit = options.limit ? splitPatterns(options.limit) : undefined;
  const { status, adviser, tellMistakes } = await loadStatus(file, options, limit);
  page?.show(status, adviser);
  // The screen ends with its steps, but --watch clears what comes before it.
  if (!options.watch) tellMistakes();
  const isShort = process.stdout.isTTY && !options.full;
  print(asJson(status), options, () =>
    isShort
      ? renderScreen(status, adviser, tableWidth())
      : renderStatus(status, tableWidth(), adviser, process.stdout.isTTY),
  );
  if (options.watch) tellMistakes();
  process.exitCode = exitCodeOf(status, options.strict);
}

function asJson(status: FleetStatus): object {
  const { hosts, refused = [], problems = [] } = status;
  return {
    ...status,
    ...(refused.length > 0 && { problems: [...refused.map(asProblem), ...problems] }),
    providers: byProvider(hosts, refused),
  };
}

async function showHost(name: string, options: StatusOptions): Promise<void> {
  const subject = subjectWith(name, options);
  if (options.html !== undefined)
    throw new UsageError("--html shows the whole fleet: leave out the host");
  if (options.limit) throw new UsageError("--limit chooses among all hosts: leave out the host");
  const show = (value: object, text: () => string): void => print(value, options, text);
  await runWhy(name, options, { subject, show, isStrict: options.strict });
}

/**
 * Loads the stack and the inventory for one host.
 * @throws UsageError unless the inventory has this host, as for any file that is missing
 */
function subjectWith(name: string, options: StatusOptions): Subject {
  const missing = `${JSON.stringify(name)} is not a file`;
  let subject: Subject;
  try {
    subject = loadSubject(options);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    throw new UsageError(`${missing}, and the hosts are not known: ${error.message}`, error.hint);
  }
  const { file } = subject.context;
  const hosts = subject.inventory.plan?.hosts;
  if (!hosts)
    throw new UsageError(`${missing}, and ${file} cannot be used`, commandLine({}, "check", file));
  if (hosts.has(name)) return subject;
  const { hint = "npx fleet plan lists the hosts" } = suggestFrom([...hosts.keys()])(name);
  throw new UsageError(`${missing}, and not a host of ${file}`, hint);
}

function print(value: object, { json, watch }: StatusOptions, text: () => string): void {
  if (json && watch) process.stdout.write(`${safeJson(value, 0)}\n`);
  else if (json) printJson(value);
  else {
    // Clears the screen before each refresh.
    if (watch && process.stdout.isTTY) process.stdout.write("\u001b[H\u001b[2J\u001b[3J");
    process.stdout.write(`${text()}${watch ? "\n" : ""}`);
  }
}
