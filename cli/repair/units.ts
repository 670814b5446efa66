/** The systemd units that run `fleet repair` regularly. Pure. */

import { dirname } from "node:path";

/** How this machine runs a pass. All paths are absolute. */
export interface RepairInstallation {
  readonly stack: string;
  readonly user: string;
  /** The folder of Pulumi.yaml. */
  readonly project: string;
  readonly node: string;
  /** The script behind the command `fleet`. */
  readonly fleet: string;
  readonly pulumi: string;
  readonly environment: NodeJS.ProcessEnv;
}

const SYSTEM_PATH = ["/usr/local/bin", "/usr/bin", "/bin"];
/** These say where things are. Secrets stay out, because every user can read a unit. */
const PASSED_ON = [
  "PULUMI_BACKEND_URL",
  "PULUMI_HOME",
  "PULUMI_CONFIG_PASSPHRASE_FILE",
  "FLEET_PULUMI",
  "FLEET_CACHE",
];
const URL_WITH_LOGIN = /^(?!file:)\w+:\/\/.*(@|[?&][^=]*(password|secret|token|key|sig)\w*=)/i;

export function renderUnits(found: RepairInstallation): string {
  const { stack, user, project, node, fleet, pulumi, environment } = found;
  const path = new Set([dirname(node), dirname(pulumi), ...SYSTEM_PATH]);
  const variables = PASSED_ON.flatMap((name) => {
    const value = environment[name];
    return value && !URL_WITH_LOGIN.test(value) ? [`${name}=${value}`] : [];
  });
  const words = [fleet, "repair", "--stack", stack, "--fetch"].map((word) =>
    word.split("$").join("$$"),
  );
  return [
    "# /etc/systemd/system/fleet-repair.service",
    "[Unit]",
    "Description=One pass of fleet repair",
    "Wants=network-online.target",
    "After=network-online.target",
    "",
    "[Service]",
    "Type=oneshot",
    `User=${user}`,
    `WorkingDirectory=${withoutSpecifiers(project)}`,
    ...[`PATH=${[...path].join(":")}`, ...variables].map((one) => `Environment=${quoted(one)}`),
    "# Put PULUMI_CONFIG_PASSPHRASE and the backend's credentials into this file, with mode 0600.",
    "EnvironmentFile=-/etc/fleet-repair.env",
    `ExecStart=${[node, ...words].map(quoted).join(" ")}`,
    "SuccessExitStatus=3",
    "# A stop lets Pulumi finish its steps and release the lock.",
    "KillMode=mixed",
    "KillSignal=SIGINT",
    "TimeoutStopSec=20min",
    "",
    "# /etc/systemd/system/fleet-repair.timer",
    "[Unit]",
    "Description=Regular passes of fleet repair",
    "",
    "[Timer]",
    "OnActiveSec=1min",
    "OnUnitInactiveSec=2min",
    "",
    "[Install]",
    "WantedBy=timers.target",
    "",
  ].join("\n");
}

const withoutSpecifiers = (text: string): string => text.replaceAll("%", "%%");

/** systemd reads the same escapes between double quotes as JSON does. */
function quoted(word: string): string {
  return withoutSpecifiers(/^[\w/.:=@+-]+$/.test(word) ? word : JSON.stringify(word));
}
