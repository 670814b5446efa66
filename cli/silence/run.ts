/** Creates a silence on every monitor, because their Alertmanagers do not form a cluster. */

import { userInfo } from "node:os";
import { ALERTMANAGER_PORT } from "../../components/features/monitoring/prometheus";
import { type AskMonitor, withMonitor } from "../../components/features/monitoring/request";
import { withSsh } from "../../components/host/sshConnector";
import { clean } from "../../components/shared/untrusted";
import { type DeployHostPlan } from "../../hosts/plan/types";
import { findMonitors } from "../shared/monitors/find";
import { type InventoryOptions } from "../shared/remote/target";
import { renderTable } from "../shared/terminal/table";
import { colour, printJson, tableWidth } from "../shared/terminal/terminal";
import { durationOf, silencedOf, isOf, labelOf, type Silence, silences } from "./silence";

export interface SilenceOptions extends InventoryOptions {
  readonly end?: boolean;
  readonly json?: boolean;
}

const API = { port: ALERTMANAGER_PORT, path: "/api/v2/silences" } as const;

export async function runSilence(
  name: string | undefined,
  time: string | undefined,
  why: string | undefined,
  options: SilenceOptions,
): Promise<void> {
  const found = findMonitors(options);
  if (!found) return;
  const { plan, monitors } = found;
  const label = name === undefined ? null : labelOf(name, plan);
  const body = label &&
    time && {
      matchers: [{ name: label, value: name, isRegex: false, isEqual: true }],
      startsAt: new Date().toISOString(),
      endsAt: new Date(Date.now() + durationOf(time)).toISOString(),
      createdBy: userInfo().username,
      comment: why,
    };
  const answers = await Promise.all(
    monitors.map((monitor) =>
      asked(monitor, async (ask) => {
        if (body) await ask({ ...API, method: "POST", body });
        const all = await listed(ask);
        if (!options.end || label === null || name === undefined) return all;
        const ended = all.filter((silence) => isOf(silence, label, name));
        for (const { id } of ended)
          await ask({ port: API.port, method: "DELETE", path: `/api/v2/silence/${id}` });
        return all.filter((silence) => !ended.includes(silence));
      }),
    ),
  );
  print(answers.flat(), options.json === true);
}

async function listed(ask: AskMonitor): Promise<Silence[]> {
  const all = silences.parse(await ask({ ...API, method: "GET" }));
  return all.filter(({ status }) => status.state !== "expired");
}

/** Asks one monitor, and only reports it if that fails, so that the silence is still created on the other. */
async function asked(
  monitor: DeployHostPlan,
  use: (ask: AskMonitor) => Promise<Silence[]>,
): Promise<Silence[]> {
  try {
    return await withSsh((connector) => withMonitor(connector, monitor, use));
  } catch (error) {
    process.stderr.write(`${monitor.name}: ${clean((error as Error).message)}\n`);
    process.exitCode = 1;
    return [];
  }
}

function print(all: readonly Silence[], json: boolean): void {
  const silenced = silencedOf(all);
  if (json) return printJson(silenced);
  if (silenced.length === 0) {
    process.stdout.write("no alerts are silenced\n");
    return;
  }
  const header = ["ALERTS", "UNTIL", "BY", "WHY"].map((text) => colour.bold(text));
  const rows = silenced.map(({ what, until, by, why }) => [what, until, by, why]);
  process.stdout.write(`${renderTable([header, ...rows], tableWidth())}\n`);
}
