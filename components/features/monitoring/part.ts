/** Files and services for monitoring: the exporter on every host, Prometheus and Alertmanager on the monitors. */

import { type DeployHostPlan } from "../../../hosts/plan/types";
import {
  type MonitoringSettings,
  type PinnedArchive,
} from "../../fleet/settings/features/monitoring";
import { EMPTY_PART, plain, staged } from "../../host/hostPart";
import { BASE, toolPath, VENV_PYTHON } from "../../host/names";
import { downloadUrl, type ProgramName } from "../../host/pinnedPrograms";
import {
  type HostPart,
  type SecretFile,
  type SupportService,
  type Tool,
  type ToolSource,
} from "../../host/spec";
import { isOlder } from "../../shared/version";
import { DISCORD_WEBHOOK, renderAlertmanager, SLACK_WEBHOOK, WATCHDOG_URL } from "./alertmanager";
import { exporterProgram } from "./exporter";
import { renderMessages } from "./messages";
import {
  ALERTMANAGER_PORT,
  PROMETHEUS_PORT,
  renderPrometheus,
  type Retention,
  type ScrapedFleet,
} from "./prometheus";
import { pageEnvironment, type ExporterReach, reservedPorts } from "./reach";

const FOLDER = `${BASE}/monitoring`;
const DATA = `${FOLDER}/data`;
export const FILES = {
  exporter: `${FOLDER}/exporter.py`,
  prometheus: `${FOLDER}/prometheus.yml`,
  rules: `${FOLDER}/rules.yml`,
  targets: `${FOLDER}/nodes.json`,
  alertmanager: `${FOLDER}/alertmanager.yml`,
  messages: `${FOLDER}/messages.tmpl`,
} as const;
/** Alertmanager's configuration, where `p2p:monitoring.receiver` has a secret. */
export const SECRET_CONFIG = "/etc/ringrift/alertmanager.yml";
/** A service's PATH has only our tools and the system's folders. */
const SYSTEM_PYTHON = ["/usr/bin/env", "python3"];

/**
 * Returns the exporter's file and service. It runs as root, because only root sees whose a port is and what a daemon
 * said last.
 * @param environment the exporter's variables
 * @param user the daemon's; root does not start another user's venv, which loads files that this user can write
 */
export function exporterPart(
  reach: ExporterReach,
  environment: Readonly<Record<string, string>> = {},
  user = "root",
): HostPart {
  return {
    ...EMPTY_PART,
    reserved: reservedPorts(reach),
    files: [staged(FILES.exporter, exporterProgram())],
    services: [
      {
        name: "exporter",
        argv: [...(user === "root" ? [VENV_PYTHON] : SYSTEM_PYTHON), "-IB", FILES.exporter],
        environment: { PYTHONUNBUFFERED: "1", ...pageEnvironment(reach), ...environment },
        user: "root",
        tools: [],
        files: [FILES.exporter],
        secrets: {},
        ready: null,
        readySeconds: 30,
        cutsOff: false,
      },
    ],
  };
}

export interface MonitorOptions {
  readonly settings: MonitoringSettings;
  /** Base URL of a mirror; null: the vendor's. */
  readonly mirror: string | null;
  readonly reach: ExporterReach;
  /** The results of `renderRules` and `renderTargets`. */
  readonly rules: string;
  readonly targets: string;
  readonly scraped: ScrapedFleet;
  /** True if there are two monitors. */
  readonly paired: boolean;
  /** Text and keyed digest by path. */
  readonly secrets: Readonly<Record<string, { readonly text: string; readonly digest: string }>>;
}

/**
 * Returns the texts of a monitor's files by path. They are staged, because hosts only detect manual edits of staged
 * files by themselves.
 */
export function monitorTexts(
  host: DeployHostPlan,
  options: MonitorOptions,
): Readonly<Record<string, string>> {
  return {
    [FILES.prometheus]: renderPrometheus(
      host,
      FILES,
      options.reach,
      options.scraped,
      retentionInFile(options.settings),
    ),
    [FILES.rules]: options.rules,
    [FILES.targets]: options.targets,
    [FILES.alertmanager]:
      SECRET_CONFIG in options.secrets ? `# In ${SECRET_CONFIG}.\n` : alertmanagerConfig(options),
    [FILES.messages]: renderMessages(options.rules),
  };
}

export function monitorPart(host: DeployHostPlan, options: MonitorOptions): HostPart {
  const { settings, mirror, secrets } = options;
  const { user } = host.connection;
  return {
    ...EMPTY_PART,
    tools: [
      vendorTool("prometheus", settings.prometheus, mirror),
      vendorTool("alertmanager", settings.alertmanager, mirror),
    ],
    files: [
      ...Object.entries(monitorTexts(host, options)).map(([path, text]) => staged(path, text)),
      // Creates the folder that both write to, because they may not run as root.
      plain(`${DATA}/README`, "What Prometheus and Alertmanager remember.\n", user),
    ],
    services: [alertmanagerService(user, secrets), prometheusService(user, settings)],
    secrets: Object.entries(secrets).map(([path, { text, digest }]): SecretFile => ({
      path,
      content: text,
      digest,
      owner: user,
    })),
  };
}

export function alertmanagerConfig({
  settings,
  paired,
  secrets,
}: Pick<MonitorOptions, "settings" | "paired" | "secrets">): string {
  return renderAlertmanager({
    slack: SLACK_WEBHOOK in secrets,
    discord: DISCORD_WEBHOOK in secrets,
    watchdog: WATCHDOG_URL in secrets,
    receiver: settings.receiver,
    templates: FILES.messages,
    paired,
  });
}

/**
 * Returns the retention if it belongs in the file, where a change needs no restart; its flags are deprecated. Releases
 * before 3.11 do not know it in the file, or misread the time's unit there.
 */
function retentionInFile({ prometheus, retention }: MonitoringSettings): Retention | undefined {
  return isOlder(prometheus.version, "3.11") ? undefined : retention;
}

/** Returns Prometheus' service. It reloads changed files by itself, so they cause no restart. */
function prometheusService(user: string, settings: MonitoringSettings): SupportService {
  const { prometheus, retention } = settings;
  return {
    ...service("prometheus", user, PROMETHEUS_PORT),
    argv: [
      toolPath("prometheus"),
      `--config.file=${FILES.prometheus}`,
      !isOlder(prometheus.version, "3.12")
        ? "--config.auto-reload"
        : "--enable-feature=auto-reload-config",
      `--storage.tsdb.path=${DATA}/prometheus`,
      ...(retentionInFile(settings)
        ? []
        : [
            `--storage.tsdb.retention.time=${retention.days}d`,
            `--storage.tsdb.retention.size=${retention.size}`,
          ]),
      `--web.listen-address=127.0.0.1:${PROMETHEUS_PORT}`,
      // Its address after `ssh -L 9090:localhost:9090`.
      `--web.external-url=http://localhost:${PROMETHEUS_PORT}`,
    ],
    files: [],
    secrets: {},
  };
}

function alertmanagerService(user: string, secrets: MonitorOptions["secrets"]): SupportService {
  const digests = Object.entries(secrets).map(([path, { digest }]) => [path, digest]);
  return {
    ...service("alertmanager", user, ALERTMANAGER_PORT),
    argv: [
      toolPath("alertmanager"),
      `--config.file=${SECRET_CONFIG in secrets ? SECRET_CONFIG : FILES.alertmanager}`,
      `--storage.path=${DATA}/alertmanager`,
      `--web.listen-address=127.0.0.1:${ALERTMANAGER_PORT}`,
      `--web.external-url=http://localhost:${ALERTMANAGER_PORT}`,
      // The monitors form no cluster (docs/decisions/0029-monitors-without-a-cluster.md).
      "--cluster.listen-address=",
      // Waits until Prometheus has sent all alerts again, so that inhibiting alerts arrive in time.
      "--dispatch.start-delay=70s",
      // Saves what was sent every minute and not every 15, so that its ending can follow a power cut.
      "--data.maintenance-interval=1m",
    ],
    files: [FILES.alertmanager, FILES.messages],
    secrets: Object.fromEntries(digests) as Record<string, string>,
  };
}

function service(name: string, user: string, port: number): Omit<SupportService, "argv"> {
  return {
    name,
    user,
    tools: [name],
    files: [],
    secrets: {},
    environment: {},
    ready: { url: `http://127.0.0.1:${port}/-/ready` },
    // Prometheus reads what it had not written out yet.
    readySeconds: 120,
    cutsOff: false,
  };
}

function vendorTool(
  name: ProgramName,
  { version, sha256: sums }: PinnedArchive,
  mirror: string | null,
) {
  const source = (machine: string, digest: string): ToolSource => {
    const folder = `${name}-${version}.linux-${machine}`;
    return {
      url: downloadUrl(name, version, machine, mirror),
      sha256: digest,
      member: `${folder}/${name}`,
    };
  };
  const { x86_64, aarch64 } = sums;
  const tool: Tool = {
    name,
    version,
    sources: {
      ...(x86_64 === null ? {} : { x86_64: source("amd64", x86_64) }),
      ...(aarch64 === null ? {} : { aarch64: source("arm64", aarch64) }),
    },
  };
  return tool;
}
