/** Installs the exporter on every host, and Prometheus with Alertmanager on two of them. */

import * as pulumi from "@pulumi/pulumi";
import { hasLogin, splitLogins } from "../../../hosts/logins";
import { deviceName } from "../../../hosts/plan/deviceName";
import { type FleetId } from "../../../hosts/plan/fleetId";
import { hasExporter, hasFolder, hostsWithFolder } from "../../../hosts/plan/selfManaged";
import { type DeployHostPlan } from "../../../hosts/plan/types";
import { chooseMonitors, unusableMonitors } from "../../fleet/common/monitors";
import { warn } from "../../fleet/resources/previewLog";
import { textOf } from "../../fleet/resources/secretText";
import { type FleetConfig } from "../../fleet/run/fleetConfig";
import { type Feature } from "../../fleet/run/hooks";
import { isWatched } from "../../fleet/state/nodes/list";
import { sha256, slowDigest } from "../../host/digest";
import { joinParts } from "../../host/hostPart";
import { tailnetFeature } from "../tailnet/feature";
import { tunnelsFeature } from "../tunnels/feature";
import { DISCORD_WEBHOOK, RECEIVER_SECRET, SLACK_WEBHOOK, WATCHDOG_URL } from "./alertmanager";
import { exporterProgram } from "./exporter";
import {
  alertmanagerConfig,
  SECRET_CONFIG,
  exporterPart,
  type MonitorOptions,
  monitorPart,
  monitorTexts,
} from "./part";
import { renderTargets } from "./prometheus";
import { monitoringNotes, reachOf } from "./reach";
import { renderRules } from "./rules";

type Expiries = Readonly<Record<string, string>>;

/** Ends the program without a stack trace. */
export class MonitorError extends pulumi.RunError {}

export const monitoringFeature: Feature = async ({ config, plan }, before = []) => {
  const { monitoring: settings } = config;
  if (!settings) return {};
  const unusable = unusableMonitors(plan, settings.hosts);
  if (unusable.length > 0) throw new MonitorError(unusable.join("\n"));
  const monitors = chooseMonitors(plan, settings.hosts);
  const reach = reachOf(plan, monitors, { paths: config.paths, monitoring: settings });
  for (const line of monitoringNotes(plan, monitors, reach)) warn(line);
  const names = monitors.map(({ name }) => name);
  const paired = names.length > 1;
  const secrets = withSecretConfig(
    { settings, paired, secrets: await secretsOf(config) },
    config.origin.isEncrypted("monitoring"),
  );
  // Every message has this link.
  const runbook = splitLogins(settings.runbook).text;
  const watched = [...plan.hosts.values()].filter(
    (host) => host.action === "deploy" && isWatched(host),
  ).length;
  const targets = renderTargets(plan, reach);
  const expiries = Object.assign({}, ...before.map((feature) => feature.expiries)) as Expiries;
  const members = hostsWithFolder(plan);
  const rulesOf = (self: string): string =>
    renderRules({
      self,
      other: names.find((name) => name !== self) ?? null,
      standsBy: names.indexOf(self) > 0,
      forwarded: reach.kind === "forwarder",
      voters: plan.voters,
      leader: plan.coordinator,
      runbook,
      expiries,
      members,
      alerts: settings.alerts,
      repairMinutes: config.repair?.silentMinutes,
    });
  const optionsOf = (name: string): MonitorOptions => ({
    settings,
    mirror: config.mirror,
    reach,
    targets,
    secrets,
    rules: rulesOf(name),
    paired,
    scraped: { monitors: names, watched, members: members.length },
  });
  const options = new Map(names.map((name) => [name, optionsOf(name)]));
  const texts = monitors.flatMap((host) => Object.values(monitorTexts(host, optionsOf(host.name))));
  return {
    staged: new Map([exporterProgram(), ...texts].map((text) => [sha256(text), text])),
    part: (host) => {
      if (!hasExporter(host)) return undefined;
      const own = options.get(host.name);
      const witnessed = hasFolder(host) ? [] : members;
      const variables = exporterVariables(
        host,
        witnessed,
        own !== undefined,
        runbook,
        plan.fleetId,
      );
      const exporter = exporterPart(reach, variables, host.connection.user);
      return own === undefined ? exporter : joinParts([exporter, monitorPart(host, own)]);
    },
  };
};
monitoringFeature.needs = [tailnetFeature, tunnelsFeature];

/** Returns the variables that tell a host's exporter what to report. */
function exporterVariables(
  { gpus, jobSwitches, voter }: DeployHostPlan,
  selfManaged: readonly DeployHostPlan[],
  isMonitor: boolean,
  runbook: string,
  fleetId: FleetId,
): Record<string, string> {
  // A node with a folder may have no exporter, so those of the voters and monitors report on it.
  const isWitness = selfManaged.length > 0 && (voter || isMonitor);
  const devices = selfManaged.map(({ name, addresses: { tailscale }, connection }) => [
    name,
    tailscale ? [tailscale] : [connection.host, deviceName(name, fleetId)].filter(Boolean),
  ]);
  return {
    ...(gpus ? { GPUS: String(gpus) } : {}),
    ...(jobSwitches ? { JOB_SWITCHES: JSON.stringify(jobSwitches) } : {}),
    ...(isWitness ? { SELF_MANAGED: selfManaged.map(({ name }) => name).join(",") } : {}),
    ...(isWitness ? { MEMBER_DEVICES: JSON.stringify(Object.fromEntries(devices)) } : {}),
    ...(isMonitor ? { RUNBOOK: runbook, READS_QUEUE: "1" } : {}),
  };
}

/** Makes Alertmanager's configuration a secret file if it has a secret, since every user could read a plain file. */
function withSecretConfig(
  options: Pick<MonitorOptions, "settings" | "paired" | "secrets">,
  isEncrypted: boolean,
): MonitorOptions["secrets"] {
  const text = alertmanagerConfig(options);
  if (!hasLogin(text) && !isEncrypted) return options.secrets;
  const config = { text, digest: slowDigest(text, "p2p monitoring configuration") };
  return { ...options.secrets, [SECRET_CONFIG]: config };
}

/** Returns the monitors' secrets that are set, by their paths on the monitors. */
async function secretsOf(config: FleetConfig) {
  const all = {
    [SLACK_WEBHOOK]: config.slackWebhook,
    [DISCORD_WEBHOOK]: config.discordWebhook,
    [WATCHDOG_URL]: config.watchdogUrl,
    [RECEIVER_SECRET]: config.receiverSecret,
  };
  const found = Object.entries(all).map(async ([path, secret]) => {
    if (!secret) return [];
    const text = await textOf(secret);
    const digest = slowDigest(text, `p2p monitoring ${path}`);
    return [[path, { text: `${text.trim()}\n`, digest }] as const];
  });
  return Object.fromEntries((await Promise.all(found)).flat());
}
