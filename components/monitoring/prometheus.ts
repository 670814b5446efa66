/** Prometheus' configuration: targets and retention. Pure. */

import { stringify } from "yaml";
import { type DeployHostPlan, type FleetPlan } from "../../hosts/plan/types";
import { metricsAddress, type Reach } from "./reach";

export const PROMETHEUS_PORT = 9090;
export const ALERTMANAGER_PORT = 9093;

/** Prometheus reads this list again when it changes: a new host is monitored without a restart. */
export function renderTargets(plan: FleetPlan, reach: Reach): string {
  const deployed = [...plan.hosts.values()].filter((host) => host.action === "deploy");
  const lines = deployed.flatMap((host) => {
    const address = metricsAddress(host, reach);
    if (address === null) return [];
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

export function renderPrometheus(
  host: DeployHostPlan,
  files: PrometheusFiles,
  reach: Reach,
): string {
  const self = metricsAddress(host, reach);
  const own = (port: number) => [{ targets: [`127.0.0.1:${port}`] }];
  return stringify({
    // A forwarder tries all paths for 9 s before it says that there is none.
    global: { scrape_interval: "15s", scrape_timeout: "12s", evaluation_interval: "15s" },
    rule_files: [files.rules],
    alerting: { alertmanagers: [{ static_configs: own(ALERTMANAGER_PORT) }] },
    scrape_configs: [
      {
        job_name: "node",
        metrics_path: "/.p2p/metrics",
        file_sd_configs: [{ files: [files.targets] }],
        relabel_configs: [
          { source_labels: ["node"], target_label: "instance" },
          ...(self === null
            ? []
            : [
                {
                  source_labels: ["__address__"],
                  regex: self.replace(/[.[\]]/g, "\\$&"),
                  target_label: "__address__",
                  replacement: `127.0.0.1:${reach.ownPort}`,
                },
              ]),
        ],
      },
      { job_name: "prometheus", static_configs: own(PROMETHEUS_PORT) },
      { job_name: "alertmanager", static_configs: own(ALERTMANAGER_PORT) },
    ],
  });
}
