/** `fleet status --history` shows a host's past states, from the monitors, and its releases, from the host. */

import * as z from "zod";
import { oneLine } from "../../components/features/drain/text";
import { PROMETHEUS_PORT } from "../../components/features/monitoring/prometheus";
import { type AskMonitor, withMonitor } from "../../components/features/monitoring/request";
import { chooseMonitors, type Monitors } from "../../components/fleet/common/monitors";
import { minute } from "../../components/fleet/report/text";
import { type HistoryEntry } from "../../components/host/facts/history";
import { withSsh } from "../../components/host/sshConnector";
import { clean, record, text } from "../../components/shared/untrusted";
import { planOrErrors, readInventory } from "../shared/inventory/inventoryFile";
import { selfManagedError } from "../shared/remote/selfManaged";
import { type InventoryOptions } from "../shared/remote/target";
import { loadStackContext } from "../shared/stack/settings";
import { renderTable } from "../shared/terminal/table";
import { colour, printJson, tableWidth } from "../shared/terminal/terminal";
import { UsageError } from "../shared/terminal/usageError";
import { readReleases, type Releases, renderReleases } from "./releases";

/** Prometheus returns at most 11,000 points; this leaves room. */
const POINTS = 5000;
const NAMES = ["up", "p2p_daemon_answers", "p2p_daemon_running", "p2p_daemon_error_info"];

const matrix = z.object({
  data: z.object({
    result: z.array(
      z.object({
        metric: record(text(300), 50),
        values: z.array(z.tuple([z.number(), z.string()])).max(POINTS * 2),
      }),
    ),
  }),
});

export type Series = z.infer<typeof matrix>["data"]["result"];

/** A period without changes. */
export interface Stretch {
  /** ISO 8601. */
  readonly from: string;
  readonly until: string;
  readonly state: "HEALTHY" | "NOT HEALTHY" | "NO ANSWER" | "NOT MONITORED";
  readonly detail: string;
}

export interface HistoryOptions extends InventoryOptions {
  readonly days: number;
  readonly json: boolean;
}

export async function showHistory(host: string, options: HistoryOptions): Promise<void> {
  const { file, planOptions, settings, monitors: named } = loadStackContext(options.file, options);
  const plan = planOrErrors(readInventory(file), file, planOptions)?.plan;
  if (!plan) return;
  const planned = plan.hosts.get(host);
  if (planned?.action !== "deploy")
    throw new UsageError(`${JSON.stringify(host)} is not a deployed host`);
  if (planned.selfManaged) throw selfManagedError(host);
  const end = Math.floor(Date.now() / 1000);
  const start = end - options.days * 86_400;
  const [releases, { found, failures }] = await Promise.all([
    readReleases(planned, settings.probeSeconds),
    askMonitors(chooseMonitors(plan, named), host, start, end),
  ]);
  // Monitors are asked in any case, because without --stack nobody knows whether there are any.
  const needsMonitors = settings.monitoring !== null || !releases.ok;
  if (found || needsMonitors) for (const line of failures) process.stderr.write(`${line}\n`);
  if (!found && needsMonitors) process.exitCode = 1;
  if (options.json) {
    if (found || releases.ok)
      printJson(withReleases(found ?? stretches([], start, end, end - start), releases));
    else process.stderr.write(renderReleases(releases, tableWidth()));
    return;
  }
  const states = found ? renderStretches(found) : "states: not known, no monitor answers\n";
  process.stdout.write(`${states}\n${renderReleases(releases, tableWidth())}`);
}

/** Reads the host's past states from the first monitor that answers. */
async function askMonitors(
  monitors: Monitors,
  host: string,
  start: number,
  end: number,
): Promise<{ readonly found?: Stretch[]; readonly failures: readonly string[] }> {
  const step = Math.max(15, Math.ceil((end - start) / POINTS));
  const failures: string[] = [];
  for (const monitor of monitors) {
    try {
      const series = await withSsh((connector) =>
        withMonitor(connector, monitor, (ask) => read(ask, host, start, end, step)),
      );
      return { found: stretches(series, start, end, step), failures };
    } catch (error) {
      failures.push(`${monitor.name}: ${clean((error as Error).message)}`);
    }
  }
  return { failures };
}

/** Gives each period the releases of its time, the oldest first. The first period also gets all earlier ones. */
export function withReleases(
  all: readonly Stretch[],
  releases: Releases,
): (Stretch & { readonly releases: HistoryEntry[] | null })[] {
  const indexOf = ({ at }: HistoryEntry): number =>
    all.slice(1).filter(({ from }) => Date.parse(from) <= Date.parse(at)).length;
  return all.map((stretch, index) => ({
    ...stretch,
    releases: releases.ok ? releases.value.filter((one) => indexOf(one) === index).reverse() : null,
  }));
}

async function read(ask: AskMonitor, node: string, start: number, end: number, step: number) {
  const query = `{__name__=~"${NAMES.join("|")}",job="node",node=${JSON.stringify(node)}}`;
  const words = new URLSearchParams({
    query,
    start: String(start),
    end: String(end),
    step: String(step),
  });
  const path = `/api/v1/query_range?${words.toString()}`;
  return matrix.parse(await ask({ port: PROMETHEUS_PORT, method: "GET", path })).data.result;
}

/**
 * Joins the samples into periods with the same state.
 * @param start seconds since 1970, like `end` and the times of the series
 */
export function stretches(series: Series, start: number, end: number, step: number): Stretch[] {
  const at = new Map<number, Map<string, string>>();
  for (const { metric, values } of series)
    for (const [time, value] of values) {
      const known = at.getOrInsertComputed(time, () => new Map());
      const name = metric["__name__"] ?? "";
      known.set(name, name.endsWith("_info") ? (metric["error"] ?? "") : value);
    }
  const found: Stretch[] = [];
  for (let time = start; time <= end; time += step) {
    const now = judge(at.get(time));
    const last = found.at(-1);
    const until = new Date(Math.min(end, time + step) * 1000).toISOString();
    if (last?.state === now.state && last.detail === now.detail)
      found[found.length - 1] = { ...last, until };
    else found.push({ from: new Date(time * 1000).toISOString(), until, ...now });
  }
  return found;
}

function judge(known: ReadonlyMap<string, string> | undefined): Pick<Stretch, "state" | "detail"> {
  if (!known?.has("up")) return { state: "NOT MONITORED", detail: "" };
  if (known.get("up") === "0") return { state: "NO ANSWER", detail: "the host, or every path" };
  if (known.get("p2p_daemon_answers") === "1") return { state: "HEALTHY", detail: "" };
  const error = known.get("p2p_daemon_error_info");
  return { state: "NOT HEALTHY", detail: error ?? "the exporter says nothing" };
}

function renderStretches(all: readonly Stretch[]): string {
  const header = ["FROM", "UNTIL", "STATE", "DETAIL"].map((name) => colour.bold(name));
  const rows = all.map(({ from, until, state, detail }) => [
    minute(from),
    minute(until),
    state === "HEALTHY" ? colour.green(state) : colour.red(state),
    oneLine(detail),
  ]);
  return `${renderTable([header, ...rows], tableWidth())}\n`;
}
