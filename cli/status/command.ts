/** `fleet status`: probes every deployed host and shows its state. Changes nothing. */

import { renameSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { Command } from "commander";
import { loadInventory } from "../../hosts/inventory";
import { type FleetPlan } from "../../hosts/plan/types";
import { findOpenNames } from "../../components/tunnels/openNames";
import { notes } from "../helpText";
import { INVENTORY_ARGUMENT, readInventory, printErrors } from "../inventoryFile";
import { positive } from "../positive";
import { stackOption, loadStackContext, probeSecondsOption } from "../stack/settings";
import { exitCodeOf, type FleetStatus, probeFleetStatus } from "./fleetStatus";
import { renderPage } from "./page";
import { byProvider } from "./providers";
import { stateFile, recall, remember, withSince } from "./since";
import { renderStatus } from "./text";
import { printJson, safeJson, tableWidth } from "../terminal";
import { UsageError } from "../usageError";

/** Options of the probe, which `fleet leader` shares. */
export interface LoadStatusOptions {
  readonly controller?: string;
  readonly stack?: string;
  readonly parallel: string;
  readonly seconds?: string;
}

interface StatusOptions extends LoadStatusOptions {
  readonly json?: boolean;
  readonly html?: string;
  readonly strict?: boolean;
  readonly watch?: boolean;
  readonly every: string;
  readonly history?: string;
  readonly days: string;
}

export function statusCommand(): Command {
  return new Command("status")
    .description("Probe every deployed host now: HEALTHY, NOT STARTED, CRASHED and why.")
    .argument("[file]", INVENTORY_ARGUMENT)
    .option("--json", "print JSON (docs/reference/json.md); with --watch one line for each probe")
    .option("--html <file>", "also write an HTML page, to publish or attach")
    .option("--strict", "also exit with 1 for problems of jobs, services, copies and results")
    .option("--watch", "repeat until Ctrl-C")
    .option("--every <seconds>", "between two probes of --watch", "30")
    .option("--controller <host>", "the host on which this runs")
    .addOption(stackOption())
    .option("--parallel <n>", "scripts at the same time", "64")
    .addOption(probeSecondsOption())
    .option("--history <host>", "that host's last releases, and its past states from the monitors")
    .option("--days <n>", "of --history", "1")
    .addHelpText(
      "after",
      notes(
        "For a healthy node, the time is the start of its daemon. For others, it is the first of the successive probes that found this state; results are stored in ~/.cache/p2p-fleet.",
        "Exit codes: 0 every node is HEALTHY, 1 some are not, there is no leader or more than one, a tunnel's name is open to everybody, or --strict finds problems (docs/reference/status.md#problems), 2 wrong usage, 3 the voters have no quorum.",
        "Example: fleet status --watch --html /srv/www/fleet.html",
      ),
    )
    .action(async (given: string | undefined, options: StatusOptions) => {
      const { html, json = false, history } = options;
      if (history !== undefined) {
        if (options.strict)
          throw new UsageError("--strict judges the present: leave out --history");
        const { showHistory } = await import("./history");
        const days = positive("--days", options.days);
        const { stack } = options;
        const file = given === undefined ? {} : { file: given };
        return showHistory(history, { ...file, ...(stack ? { stack } : {}), days, json });
      }
      const pause = options.watch ? positive("--every", options.every) : null;
      if (pause !== null && given === "-")
        throw new UsageError("--watch reads the inventory again for each probe: name a file");
      for (;;) {
        const { status, tellMistakes } = await loadStatus(given, options);
        if (html !== undefined) writePage(html, renderPage(status, new Date(), pause ?? undefined));
        print(status, json, pause !== null);
        tellMistakes();
        process.exitCode = exitCodeOf(status, options.strict);
        if (pause === null) return;
        await sleep(pause * 1000);
      }
    });
}

interface LoadedStatus {
  readonly status: FleetStatus;
  /** Prints mistakes in the inventory or the stack's settings. */
  readonly tellMistakes: () => void;
}

export async function loadStatus(
  given: string | undefined,
  options: LoadStatusOptions,
): Promise<LoadedStatus> {
  const subject = loadStackContext(given, options);
  const { file, planOptions, probeSeconds, guardedNames, reportFaults, divide } = subject;
  const inventory = loadInventory(readInventory(file), file, planOptions);
  if (!inventory.plan) throw new UsageError(`${file} cannot be used`, `fleet check ${file}`);
  const parallel = positive("--parallel", options.parallel);
  const longest = positive("--seconds", options.seconds ?? String(probeSeconds)) * 1000;
  const plan = divide ? withVoters(divide(inventory.plan).part, inventory.plan) : inventory.plan;
  const alerts = subject.settings.monitoring?.alerts;
  const names = guardedNames(plan);
  const [probed, tunnels] = await Promise.all([
    probeFleetStatus({ ...inventory, plan }, { parallel, longest, alerts }),
    names.length > 0 ? findOpenNames(names) : null,
  ]);
  const memory = stateFile(file);
  const hosts = withSince(probed.hosts, recall(memory), new Date());
  remember(memory, hosts);
  const tellMistakes = (): void => {
    printErrors(inventory.findings, file);
    reportFaults(inventory.plan);
  };
  return { status: { ...probed, hosts, tunnels }, tellMistakes };
}

/** A stack's hosts, the voters and the leader: without these nobody knows whether there is a quorum, or who leads. */
function withVoters(part: FleetPlan, { hosts, voters, coordinator }: FleetPlan): FleetPlan {
  const isSeen = (name: string) =>
    part.hosts.has(name) || voters.declared.includes(name) || name === coordinator;
  return { ...part, hosts: new Map([...hosts].filter(([name]) => isSeen(name))) };
}

function print(status: FleetStatus, json: boolean, again: boolean): void {
  if (json) {
    const providers = byProvider(status.hosts);
    const all = { ...status, providers };
    if (again) process.stdout.write(`${safeJson(all, 0)}\n`);
    else printJson(all);
    return;
  }
  // Clears the screen before each refresh.
  if (again && process.stdout.isTTY) process.stdout.write("\u001b[H\u001b[2J\u001b[3J");
  process.stdout.write(`${renderStatus(status, tableWidth())}${again ? "\n" : ""}`);
}

/** Replaced by a rename, because a web server may be reading the file. */
function writePage(file: string, page: string): void {
  writeFileSync(`${file}.${process.pid}`, page);
  renameSync(`${file}.${process.pid}`, file);
}
