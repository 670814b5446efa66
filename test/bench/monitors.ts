/**
 * What a fleet costs its monitor: the real Prometheus and Alertmanager with the stack's own configuration and rules, a server
 * on the loopback that answers for every node and takes the messages, and an alert for every node. Prints their memory, share
 * of a core and disk.
 *
 *   node test/bench/monitors.js [HOSTS] [MINUTES]       default: 500 and 20
 */

import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import {
  cpSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { createServer } from "node:http";
import { type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import {
  DISCORD_WEBHOOK,
  renderAlertmanager,
  SLACK_WEBHOOK,
} from "../../components/features/monitoring/alertmanager";
import { renderPrometheus, renderTargets } from "../../components/features/monitoring/prometheus";
import { renderRules } from "../../components/features/monitoring/rules";
import { chooseMonitors } from "../../components/fleet/common/monitors";
import { projectRoot } from "../../components/shared/projectRoot";
import { loadInventory } from "../../hosts/inventory";
import { fillMonitoringCache, monitoringArchive } from "../../lab/fleet/monitoringCache";
import { silent } from "../../lab/fleet/progress";
import { until } from "../../lab/fleet/until";
import { inventoryOf } from "./syntheticInventory";

/** Seconds between two scrapes, and in 30 days. */
const [INTERVAL, MONTH] = [15, 30 * 86_400];
/** Of the counters in /proc/PID/stat. */
const TICKS_PER_SECOND = 100;

/** Metrics of a healthy node in a fleet of seven voters, as its forwarder and exporter give them. */
function nodeMetrics(): string {
  const peers = Array.from({ length: 7 }, (_, index) => `voter-${index}`);
  const lines = peers.flatMap((peer) => [
    ...["tailscale", "cloudflare", "direct"].map(
      (path) => `p2p_path_up{path="${path}",peer="${peer}"} 1`,
    ),
    `p2p_path_active{path="tailscale",peer="${peer}"} 1`,
  ]);
  const now = Date.now() / 1000;
  const services = ["alertmanager", "cloudflared", "forwarder", "prometheus", "tailscaled"];
  return [
    "p2p_forwarder_ready 1",
    "p2p_exporter_up 1",
    `p2p_time_seconds ${now.toFixed(3)}`,
    ...lines,
    "p2p_daemon_running 1",
    "p2p_daemon_answers 1",
    "p2p_daemon_start_time_seconds 1766000000.25",
    "p2p_daemon_starts_total 1",
    "p2p_daemon_peers 400",
    "p2p_daemon_is_leader 0",
    "p2p_daemon_knows_leader 1",
    'p2p_release_info{release="0123456789ab"} 1',
    "p2p_drift 0",
    ...services.map((service) => `p2p_service_ready{service="${service}"} 1`),
    "p2p_failures_to_cut_off 2",
    `p2p_disk_free_bytes{path="/"} ${Math.floor(now / 60) * 4096}`,
    'p2p_disk_size_bytes{path="/"} 500000000000',
    "",
  ].join("\n");
}

function sizeOf(path: string): number {
  const found = statSync(path);
  if (!found.isDirectory()) return found.size;
  return readdirSync(path).reduce((sum, name) => sum + sizeOf(join(path, name)), 0);
}

/** Kilobytes of the process at the most, and seconds of processor time until now. */
function costOf(pid: number): { readonly peak: number; readonly seconds: number } {
  const peak = /^VmHWM:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1];
  const fields = readFileSync(`/proc/${pid}/stat`, "utf8")
    .replace(/^.*\) /, "")
    .split(" ");
  return {
    peak: Number(peak),
    seconds: (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND,
  };
}

/** Where the monitor's parts listen on the loopback: the nodes' server, Prometheus and Alertmanager. */
interface Ports {
  readonly nodes: number;
  readonly prometheus: number;
  readonly alertmanager: number;
}

function writeConfiguration(folder: string, count: number, ports: Ports): void {
  const inventory = loadInventory(inventoryOf(count), "hosts.yaml", {
    paths: { inboundPort: 8779 },
  });
  const [self, other] = inventory.plan ? chooseMonitors(inventory.plan, []) : [];
  if (!inventory.plan || !self) throw new Error("the synthetic inventory has no monitor");
  const reach = { kind: "forwarder", ownPort: ports.nodes } as const;
  const files = { rules: "rules.yml", targets: "nodes.json" };
  const config = renderPrometheus(self, files, reach);
  const targets = renderTargets(inventory.plan, reach);
  const rules = renderRules({
    self: self.name,
    other: other?.name ?? null,
    standsBy: false,
    forwarded: true,
    voters: inventory.plan.voters,
    runbook: "docs/runbook.md",
    expiries: {},
  });
  writeFileSync(
    join(folder, "prometheus.yml"),
    config
      .replaceAll("127.0.0.1:9090", `127.0.0.1:${ports.prometheus}`)
      .replaceAll("127.0.0.1:9093", `127.0.0.1:${ports.alertmanager}`),
  );
  writeFileSync(
    join(folder, "nodes.json"),
    targets.replace(/127\.[\d.]+:\d+/g, `127.0.0.1:${ports.nodes}`),
  );
  writeFileSync(join(folder, "rules.yml"), rules);
  const people = { slack: true, discord: true, watchdog: false, receiver: {} };
  const routes = renderAlertmanager({ ...people, paired: true, templates: "messages.tmpl" });
  writeFileSync(
    join(folder, "alertmanager.yml"),
    routes.replaceAll(SLACK_WEBHOOK, "webhook").replaceAll(DISCORD_WEBHOOK, "webhook"),
  );
  writeFileSync(join(folder, "webhook"), `http://127.0.0.1:${ports.nodes}/\n`);
  cpSync(
    join(projectRoot(), "components/features/monitoring/messages.tmpl"),
    join(folder, "messages.tmpl"),
  );
}

function startAlertmanager(folder: string, cache: string, port: number): ChildProcess {
  const archive = monitoringArchive(cache, "alertmanager");
  spawnSync("tar", ["-xzf", archive.path, "-C", folder]);
  const program = join(folder, archive.folder, "alertmanager");
  const args = [
    "--config.file=alertmanager.yml",
    "--storage.path=alerts",
    `--web.listen-address=127.0.0.1:${port}`,
    "--cluster.listen-address=",
  ];
  // What Debian's reads beside its own binary, seen by it alone.
  const share = 'mount --bind "$0" /usr/share && exec "$@"';
  const inside = ["--mount", "sh", "-c", share, join(cache, "share"), program];
  return spawn("unshare", [...inside, ...args], { cwd: folder, stdio: "ignore" });
}

/** The most that can be wrong at once: every node has a problem of its own. */
async function alertOfEveryNode(count: number, minutes: number, port: number): Promise<void> {
  const endsAt = new Date(Date.now() + (minutes + 1) * 60_000).toISOString();
  const alerts = Array.from({ length: count }, (_, index) => ({
    labels: { alertname: "DaemonHung", node: `h${index}`, provider: `p${index % 6}` },
    annotations: { summary: "the daemon runs but does not answer", description: "timed out" },
    endsAt,
  }));
  const headers = { "content-type": "application/json" };
  const url = `http://127.0.0.1:${port}/api/v2/alerts`;
  const { status } = await fetch(url, { method: "POST", headers, body: JSON.stringify(alerts) });
  if (status !== 200) throw new Error(`Alertmanager answered ${status}`);
}

async function main(): Promise<void> {
  const [count = 500, minutes = 20] = process.argv.slice(2).map(Number);
  const folder = mkdtempSync(join(tmpdir(), "monitors-"));
  let messages = 0;
  const nodes = createServer((request, response) => {
    const isMessage = request.method === "POST";
    if (isMessage) messages += 1;
    request.resume();
    response.setHeader("content-type", "text/plain; version=0.0.4");
    // What Slack answers.
    response.end(isMessage ? "ok" : nodeMetrics());
  });
  const [own, alerting] = [await freePort(), await freePort()];
  const ports = { nodes: await listen(nodes), prometheus: own, alertmanager: alerting };
  writeConfiguration(folder, count, ports);
  const cache = await fillMonitoringCache(silent);
  const alertmanager = startAlertmanager(folder, cache, alerting);
  const archive = monitoringArchive(cache, "prometheus");
  spawnSync("tar", ["-xzf", archive.path, "-C", folder]);
  const args = [
    "--config.file=prometheus.yml",
    "--storage.tsdb.path=data",
    "--web.enable-admin-api",
    `--web.listen-address=127.0.0.1:${own}`,
  ];
  const prometheus = spawn(join(folder, archive.folder, "prometheus"), args, {
    cwd: folder,
    stdio: "ignore",
  });
  const ask = async (path: string, method = "GET") =>
    (await fetch(`http://127.0.0.1:${own}/api/v1/${path}`, { method })).json() as Promise<{
      data: { name?: string; result?: { value: [number, string] }[] };
    }>;
  try {
    const isReady = () =>
      fetch(`http://127.0.0.1:${alerting}/-/ready`).then(
        ({ ok }) => ok,
        () => false,
      );
    if (!(await until(isReady, 60_000, 200))) throw new Error("Alertmanager does not start");
    await alertOfEveryNode(count, minutes, alerting);
    await sleep(minutes * 60_000);
    const { peak, seconds } = costOf(prometheus.pid ?? 0);
    const other = costOf(alertmanager.pid ?? 0);
    const numberOf = async (query: string) =>
      Number((await ask(`query?query=${encodeURIComponent(query)}`)).data.result?.[0]?.value[1]);
    const up = await numberOf('count(up{job="node"} == 1)');
    const series = await numberOf("prometheus_tsdb_head_series");
    const samples = await numberOf("prometheus_tsdb_head_samples_appended_total");
    // What it would write after two hours: samples of the memory as a block.
    const snapshot = (await ask("admin/tsdb/snapshot", "POST")).data.name ?? "";
    const bytes = sizeOf(join(folder, "data/snapshots", snapshot)) / samples;
    const month = (bytes * series * MONTH) / INTERVAL / 1e9;
    // It writes to the disk every 15 minutes, and when it ends.
    alertmanager.kill("SIGTERM");
    await once(alertmanager, "exit");
    const kilobytes = Math.ceil(sizeOf(join(folder, "alerts")) / 1000);
    process.stdout.write(
      `${up} of ${count} nodes, ${series} series, ${minutes} min: ${Math.round(peak / 1024)} MB of memory at the most, ` +
        `${((seconds / minutes / 60) * 100).toFixed(1)} % of a core, ${bytes.toFixed(1)} bytes a sample, ` +
        `${month.toFixed(1)} GB in 30 days; Alertmanager: ${Math.round(other.peak / 1024)} MB, ` +
        `${((other.seconds / minutes / 60) * 100).toFixed(1)} % of a core, ${kilobytes} kB of disk after ${messages} messages\n`,
    );
  } finally {
    prometheus.kill("SIGKILL");
    alertmanager.kill("SIGKILL");
    nodes.closeAllConnections();
    nodes.close();
    rmSync(folder, { recursive: true, force: true });
  }
}

function listen(server: ReturnType<typeof createServer>): Promise<number> {
  return new Promise((resolve) => {
    server.listen(0, "127.0.0.1", () => resolve((server.address() as AddressInfo).port));
  });
}

async function freePort(): Promise<number> {
  const server = createServer();
  const port = await listen(server);
  await new Promise((resolve) => server.close(resolve));
  return port;
}

void main();
