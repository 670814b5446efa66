/** `p2p:monitoring` puts Prometheus and Alertmanager on two hosts, and an exporter on every one. */

import * as z from "zod";
import { isOlder } from "../../../shared/version";
import { checksums, count, feature, mapping, orAbsent, text } from "../kinds";

const INTEGRATIONS = "Alertmanager's integrations, such as pagerduty_configs";

/** Returns the schema of a vendor's release. */
function archive(example: string, oldest: string) {
  const version = `a version such as ${example}`;
  return mapping(
    {
      version: text(/^\d+\.\d+\.\d+$/, version).refine(
        (found) => !isOlder(found, oldest),
        `${oldest} or newer`,
      ),
      sha256: checksums,
    },
    "version and sha256 of the release that monitors run",
  );
}

const YEAR_MINUTES = 525_600;

function minutes(fallback: number, description: string) {
  return count(fallback, YEAR_MINUTES).meta({ description });
}

/** These settings say how long a condition lasts before its alert fires. */
export const workAlerts = mapping({
  noWorkMinutes: minutes(
    10,
    "Minutes that a node may exceed a limit of the daemon before the alert `NodeGetsNoWork`.",
  ),
  gpuIdleMinutes: minutes(
    30,
    "Minutes that GPU use may stay below 10 % before the alert `GpuIdle`.",
  ),
  stalledMinutes: minutes(
    10,
    "Minutes that jobs may run with GPU use below 5 % before the alert `JobsStalled`.",
  ),
  gameMinutes: minutes(
    120,
    "Minutes without a new game on the leader before the alert `NoNewResults`.",
  ),
  modelMinutes: minutes(
    1440,
    "Minutes without a new model on the leader before the alert `NoNewResults`.",
  ),
  trainingFileMinutes: minutes(
    1440,
    "Minutes without a changed training file on the leader before the alert `NoNewResults`.",
  ),
  promotedModelMinutes: minutes(
    4320,
    "Minutes without a changed promoted model on the leader before the alert `NoNewResults`.",
  ),
  completionMinutes: minutes(
    60,
    "Minutes that jobs may fail or wait, with none completed, before the alert `NothingCompletes`.",
  ),
  claimMinutes: minutes(
    10,
    "Minutes that a claimed job may have no process before the alert `JobAbandoned`.",
  ),
}).prefault({});

export type WorkAlerts = z.output<typeof workAlerts>;

export const monitoring = feature({
  // The first release with long support that reads changed rules by itself.
  prometheus: archive("3.17.0", "3.5.0").meta({
    description:
      "`{version, sha256: {x86_64, aarch64}}` of Prometheus, 3.5.0 or newer. Monitors download it from the vendor, or from your mirror if `p2p:mirror` is set.",
  }),
  // Earlier releases let any web page in an operator's browser call their API.
  alertmanager: archive("0.35.1", "0.34.2").meta({
    description: "The same for Alertmanager, 0.34.2 or newer.",
  }),
  hosts: z
    .preprocess(
      orAbsent,
      z
        .array(z.string("a host's name"), "a list of one or two hosts")
        .max(2, "one or two hosts")
        .default([]),
    )
    .meta({
      description:
        "One or two hosts that monitor the others. The first one sends messages; the second one takes over if the first fails.",
      unset: "a voter of another provider, and the leader",
    }),
  port: count(8777, 65_535, "a TCP port").meta({
    description: "Port of the exporters; used only if `p2p:paths` is off.",
  }),
  retention: mapping({
    days: count(30, 3650).meta({ description: "How long Prometheus keeps its samples." }),
    size: text(/^[1-9]\d*(MB|GB|TB)$/, "a size such as 2GB")
      .prefault("2GB")
      .meta({ description: "The oldest samples are deleted beyond this size." }),
  }).prefault({}),
  runbook: z
    .url("the URL of your copy of docs/runbook.md")
    .default("docs/runbook.md")
    .meta({ description: "URL of your copy of docs/runbook.md, which every alert links to." }),
  receiver: z
    .preprocess(
      orAbsent,
      z
        .record(z.string(), z.array(z.unknown(), "a list of such integrations"), INTEGRATIONS)
        .refine((found) => Object.keys(found).every((kind) => /_configs$/.test(kind)), INTEGRATIONS)
        .default({}),
    )
    .meta({
      description: "Additional integrations in Alertmanager's syntax, such as `pagerduty_configs`.",
      unset: "none",
    }),
  alerts: workAlerts,
});

export type MonitoringSettings = NonNullable<z.output<typeof monitoring>>;
/** A program of the vendor's, as monitors download it. */
export type PinnedArchive = MonitoringSettings["prometheus"];

export const monitoringSettings = {
  monitoring: monitoring.meta({
    description:
      "Prometheus and Alertmanager on two hosts, an exporter on every one: [docs/operate/monitoring.md](docs/operate/monitoring.md).",
    unset: "off",
  }),
};
