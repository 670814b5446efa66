/** Prometheus' configuration: targets and retention. Pure. */

import { hasExporter } from "../../../hosts/plan/selfManaged";
import { type DeployHostPlan, type FleetPlan } from "../../../hosts/plan/types";
import { toYaml } from "../../../hosts/yamlText";
import { MONITOR_METRICS, NODE_METRICS, sampleLimit, scrapeLimits } from "./metrics";
import { metricsAddress, type ExporterReach } from "./reach";

export const PROMETHEUS_PORT = 9090;
export const ALERTMANAGER_PORT = 9093;

/** Returns the list of nodes to scrape. Prometheus reads it again when it changes, so a new host needs no restart. */
export function renderTargets(plan: FleetPlan, reach: ExporterReach): string {
  const deployed = [...plan.hosts.values()].filter((host) => host.action === "deploy");
  const lines = deployed.flatMap((host) => {
    const address = metricsAddress(host, reach);
    if (address === null || !hasExporter(host)) return [];
    const { name: node, provider, voter } = host;
    const labels = { node, provider, role: voter ? "voter" : "worker" };
    return [JSON.stringify({ targets: [address], labels })];
  });
  // One line per node, so that a diff shows which nodes differ.
  return `[\n${lines.join(",\n")}\n]\n`;
}

export interface PrometheusFiles {
  readonly rules: string;
  readonly targets: string;
}

/** What the limits for nodes' pages depend on. */
export interface ScrapedFleet {
  readonly monitors: readonly string[];
  /** Number of nodes whose paths every node measures. */
  readonly watched: number;
  /** The number of nodes with a folder, on which the voters report. */
  readonly members?: number;
}

export interface Retention {
  readonly days: number;
  /** The largest size, such as 2GB. */
  readonly size: string;
}

/** A monitor's page has a sample for every node. */
const MONITOR_SAMPLES = 20_000;

const literal = (text: string): string => text.replace(/[.[\]]/g, "\\$&");

export function renderPrometheus(
  host: DeployHostPlan,
  files: PrometheusFiles,
  reach: ExporterReach,
  { monitors, watched, members = 0 }: ScrapedFleet = { monitors: [host.name], watched: 7 },
  retention?: Retention,
): string {
  const self = metricsAddress(host, reach);
  const own = (port: number) => [{ targets: [`127.0.0.1:${port}`] }];
  const nodes = { metrics_path: "/.p2p/metrics", file_sd_configs: [{ files: [files.targets] }] };
  const isMonitor = { source_labels: ["node"], regex: monitors.map(literal).join("|") };
  const instance = { source_labels: ["node"], target_label: "instance" };
  const config = {
    // A forwarder tries all paths for 9 s before it says that there is none.
    global: { scrape_interval: "15s", scrape_timeout: "12s", evaluation_interval: "15s" },
    storage: retention && {
      tsdb: { retention: { time: `${retention.days}d`, size: retention.size } },
    },
    rule_files: [files.rules],
    alerting: { alertmanagers: [{ static_configs: own(ALERTMANAGER_PORT) }] },
    scrape_configs: [
      {
        job_name: "node",
        ...nodes,
        relabel_configs: [{ action: "drop", ...isMonitor }, instance],
        ...scrapeLimits(NODE_METRICS, sampleLimit(watched, members), `${256 + members}KB`),
      },
      {
        job_name: "monitor",
        ...nodes,
        relabel_configs: [
          { action: "keep", ...isMonitor },
          instance,
          // For the rules, a monitor is a node like any other.
          { target_label: "job", replacement: "node" },
          ...(self === null
            ? []
            : [
                {
                  source_labels: ["__address__"],
                  regex: literal(self),
                  target_label: "__address__",
                  replacement: `127.0.0.1:${reach.ownPort}`,
                },
              ]),
        ],
        ...scrapeLimits({ ...NODE_METRICS, ...MONITOR_METRICS }, MONITOR_SAMPLES, "4MB"),
      },
      { job_name: "prometheus", static_configs: own(PROMETHEUS_PORT) },
      { job_name: "alertmanager", static_configs: own(ALERTMANAGER_PORT) },
    ],
  };
  return toYaml(config);
}
