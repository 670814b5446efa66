/** What a daemon can be doing. Status, preview, the exporter and Prometheus' rules all have to agree with this table. */

import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { type NodeState } from "../../../../components/fleet/report/state";
import { type Facts } from "../../../../components/host/facts";
import { healthy } from "../../../cli/mockFleet";

/** Seconds since 1970, where promtool's clock starts. */
const NOW = 600;
export const NODE = "w1";
export const PSUTIL = "ModuleNotFoundError: No module named 'psutil'";

const WELL = healthy(NODE);
type Service = NonNullable<Facts["service"]>;

function service(state: Service["state"], age: number | null, restarts = 0): Partial<Facts> {
  const process = age === null ? { pid: null, startedAt: null } : { startedAt: NOW - age };
  return { service: { ...(WELL.service as Service), ...process, state, restarts } };
}

function answer(changes: Partial<Facts["health"]>): Partial<Facts> {
  return { health: { ...WELL.health, ...changes } as Facts["health"] };
}

const CLOSED = { port: [], health: null, status: null };
/** The path forwarder has the port, at other addresses. */
const FORWARDED = answer({ status: 0, nodeId: null, error: "[Errno 111] Connection refused" });
const SILENT = answer({ status: 0, nodeId: null, error: "timed out" });
const FOREIGN = { pid: 9, ours: false, name: "old.service" };
const FAILING = { lastError: PSUTIL };

const MISSING = "DaemonMissingModule";
const [HUNG, DOWN] = ["DaemonHung", "DaemonNotRunning"];

/** Name, facts, state, and the alerts if it stays like that. Those of a young process are not checked: it gets older. */
type Case = [string, Partial<Facts>[], NodeState, string[]?];

const CASES: Case[] = [
  ["answers", [service("running", 500)], "HEALTHY", []],
  ["is busy", [service("running", 500), answer({ healthy: false })], "HEALTHY", []],
  ["has recovered", [service("running", 500, 9), FAILING], "HEALTHY", []],
  ["has no service", [{ service: null }, CLOSED], "NOT STARTED", [DOWN]],
  ["was stopped", [service("stopped", null), CLOSED], "NOT STARTED", [DOWN]],
  [
    "was stopped after an error",
    [service("stopped", null), CLOSED, FAILING],
    "NOT STARTED",
    [DOWN],
  ],
  ["has failed silently", [service("failed", null), CLOSED], "CRASHED", [DOWN]],
  ["lacks a module", [service("restarting", null, 4), CLOSED, FAILING], "CRASHED", [MISSING, DOWN]],
  ["is between two crashes", [service("running", 2, 4), CLOSED, FAILING], "CRASHED"],
  [
    "is between two crashes, behind a forwarder",
    [service("running", 2, 4), FORWARDED, FAILING],
    "CRASHED",
  ],
  [
    "is between two crashes, under supervisord",
    [service("starting", 2, 4), CLOSED, FAILING],
    "CRASHED",
  ],
  ["starts", [service("running", 60), CLOSED], "STARTING"],
  ["starts behind a forwarder", [service("running", 5), FORWARDED], "STARTING"],
  ["starts after a repair", [service("running", 40), CLOSED, FAILING], "STARTING"],
  ["starts after one crash", [service("running", 5, 1), CLOSED, FAILING], "STARTING"],
  ["is late", [service("running", 61), CLOSED], "NOT ANSWERING"],
  ["never listens", [service("running", 500), FORWARDED], "NOT ANSWERING", [HUNG]],
  ["hangs right after its start", [service("running", 5), SILENT], "NOT ANSWERING"],
  ["hangs", [service("running", 500, 9), SILENT, FAILING], "NOT ANSWERING", [HUNG]],
  [
    "answers with errors",
    [service("running", 500), answer({ status: 500 })],
    "NOT ANSWERING",
    [HUNG],
  ],
  ["is another node", [service("running", 500), answer({ nodeId: "h9" })], "NOT ANSWERING", [HUNG]],
  ["has lost its port", [service("restarting", null, 4), { port: [FOREIGN] }], "BLOCKED", [DOWN]],
  ["shares its port", [service("running", 500), { port: [...WELL.port, FOREIGN] }], "BLOCKED", []],
];

export const DAEMON_CASES = CASES.map(([name, changes, state, alerts]) => {
  const at = new Date(NOW * 1000).toISOString();
  const facts = Object.assign({}, WELL, { at }, ...changes) as Facts;
  return { name, facts, state, alerts };
});

export type Sample = [string, Record<string, string>, number | boolean | null];

/** What the real exporter reports in each case. */
export function exportedSamples(): Sample[][] {
  const script = join(__dirname, "../../../payload/exporter/watch_daemon.py");
  const input = JSON.stringify({ now: NOW, hosts: DAEMON_CASES.map(({ facts }) => facts) });
  return JSON.parse(execFileSync("python3", [script], { input, encoding: "utf8" })) as Sample[][];
}

function seriesOf([name, labels, value]: Sample): object[] {
  const pairs = Object.entries({ ...labels, node: NODE });
  const inner = pairs.map(([key, text]) => `${key}=${JSON.stringify(text)}`).join();
  return value === null ? [] : [{ series: `${name}{${inner}}`, values: `${Number(value)}x15` }];
}

/** The exporter's samples as a test file of promtool. */
export function daemonRuleTests(): object {
  const samples = exportedSamples();
  const tests = DAEMON_CASES.flatMap(({ name, alerts }, index) => {
    if (alerts === undefined) return [];
    const check = {
      expr: 'count by (alertname) (ALERTS{alertname=~"Daemon.*",alertstate="firing"})',
      eval_time: `${NOW}s`,
      exp_samples: alerts.map((alert) => ({ labels: `{alertname="${alert}"}`, value: 1 })),
    };
    return [{ name, input_series: samples[index]?.flatMap(seriesOf), promql_expr_test: [check] }];
  });
  return { rule_files: ["rules.yml"], tests };
}
