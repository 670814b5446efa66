/** The ways in which a team starts, watches and kills its daemons before it has p2p-fleet. Pure. */

import { type HostFile } from "../hosts/files";
import { type Machine } from "../hosts/machine";

export interface OldManager {
  readonly summary: string;
  readonly files: readonly HostFile[];
  /** A script for root, which starts the daemon for the first time. */
  readonly start: string;
  /** False if the daemon's ID is left to the script's default, which is not the inventory's name. */
  readonly isNamed: boolean;
}

/** All managers read this file. A takeover replaces it, so the way back fails unless it is restored. */
export const SETTINGS = "/etc/ringrift/node.conf";

const ENTER = `set -a; . ${SETTINGS}; set +a; cd "\${CODE:?}"`;
const DAEMON =
  '"$PYTHON" scripts/p2p_orchestrator.py --node-id "${OLD_ID:-$(hostname).internal}" --peers "$SEEDS" --advertise-host "$ADDRESS" --no-zombie-check';
const LOG = ">> /var/tmp/old-daemon.log 2>&1";
const WRAPPER = "/usr/local/bin/run-node";

export const script = (path: string, ...lines: string[]): HostFile => ({
  path,
  content: ["#!/bin/bash", ...lines, ""].join("\n"),
  mode: 0o755,
});

export const unit = (name: string, ...lines: string[]): HostFile => ({
  path: `/etc/systemd/system/${name}.service`,
  content: [
    "[Service]",
    ...lines,
    "Restart=always",
    "[Install]",
    "WantedBy=multi-user.target",
    "",
  ].join("\n"),
});

const wrapper = script(WRAPPER, ENTER, `exec ${DAEMON}`);

const byUnit = (): OldManager => ({
  summary: "a unit, as root",
  files: [
    wrapper,
    unit(
      "ringrift-p2p",
      "ExecStartPre=-/usr/bin/pkill -f p2p_orchestrator.py",
      `ExecStart=${WRAPPER}`,
      "TimeoutStopSec=20",
    ),
  ],
  start: "systemctl enable --quiet --now ringrift-p2p",
  isNamed: true,
});

const byCron = (): OldManager => ({
  summary: "a watchdog in cron, as root",
  files: [
    script(
      "/usr/local/bin/check-node",
      "curl -sf -m 30 127.0.0.1:8770/health > /dev/null && exit",
      "pkill -KILL --older 120 -f '[p]2p_orchestrator.py'",
      ENTER,
      `setsid ${DAEMON} ${LOG} &`,
    ),
    script(
      "/usr/local/bin/leap-day",
      `tar czf /var/tmp/settings.tgz ${SETTINGS}`,
      "pkill -f p2p_orchestrator.py",
    ),
    {
      path: "/etc/cron.d/team",
      content:
        "* * * * * root /usr/local/bin/check-node\n0 4 29 2 * root /usr/local/bin/leap-day\n",
    },
  ],
  start: "/usr/local/bin/check-node",
  isNamed: true,
});

const byLoop = ({ user }: Machine): OldManager => ({
  summary: `a loop under nohup, as ${user}`,
  files: [
    script(
      "/usr/local/bin/forever",
      ENTER,
      "while true; do",
      `  ${DAEMON} ${LOG}`,
      "  sleep 5",
      "done",
    ),
  ],
  start: `runuser -u ${user} -- setsid -f nohup /usr/local/bin/forever > /dev/null 2>&1`,
  isNamed: false,
});

const byProgram = (): OldManager => ({
  summary: "a program of supervisord",
  files: [
    wrapper,
    {
      path: "/etc/supervisor/conf.d/team.conf",
      content: `[program:node]\ncommand=${WRAPPER}\nautorestart=true\n`,
    },
  ],
  start: "supervisorctl update",
  isNamed: true,
});

const byStartScript = (): OldManager => ({
  summary: "the container's start script",
  files: [
    script(
      "/root/onstart.sh",
      "start_node() {",
      "  pkill -f 'scripts/[p]2p_orchestrator.py' || true",
      `  ${ENTER}`,
      `  nohup ${DAEMON} \\`,
      `    ${LOG} &`,
      "}",
      "(start_node)",
    ),
  ],
  start: "setsid /root/onstart.sh > /dev/null 2>&1",
  isNamed: false,
});

const agentPath = (user: string, name: string): string =>
  `/Users/${user}/Library/LaunchAgents/com.ringrift.${name}.plist`;

/** Returns a LaunchAgent that keeps a command running. Its words must need no escaping. */
export const launchAgent = (user: string, name: string, ...argv: string[]): HostFile => ({
  path: agentPath(user, name),
  content: `<?xml version="1.0" encoding="UTF-8"?>
<plist version="1.0"><dict>
  <key>Label</key><string>com.ringrift.${name}</string>
  <key>ProgramArguments</key><array>${argv.map((word) => `<string>${word}</string>`).join("")}</array>
  <key>KeepAlive</key><true/>
</dict></plist>
`,
});

export const loadAgent = (user: string, name: string): string =>
  `launchctl bootstrap gui/$(id -u ${user}) ${agentPath(user, name)}`;

const byLaunchAgent = ({ user }: Machine): OldManager => ({
  summary: `a LaunchAgent of ${user}`,
  files: [wrapper, launchAgent(user, "p2p-orchestrator", WRAPPER)],
  start: loadAgent(user, "p2p-orchestrator"),
  isNamed: true,
});

/** Returns a host's manager. The servers have a unit, a cron job and a loop in turn. */
export function managerOf(machine: Machine, all: readonly Machine[]): OldManager {
  if (machine.kind === "mac") return byLaunchAgent(machine);
  if (machine.kind !== "systemd") return machine.kind === "bare" ? byStartScript() : byProgram();
  const turn = all.filter(({ kind }) => kind === "systemd" || kind === "mac").indexOf(machine) % 3;
  return turn === 0 ? byUnit() : turn === 1 ? byCron() : byLoop(machine);
}
