/** The watchdog on a host: its program, its limits, and the starter that leaves it beside the daemon. Pure. */

import { type DeployHostPlan } from "../../../../hosts/plan/types";
import { sha256 } from "../../../host/digest";
import { EMPTY_PART } from "../../../host/hostPart";
import { BASE, VENV_PYTHON } from "../../../host/names";
import { onePythonFile } from "../../../host/onePythonFile";
import { reachableFromItself } from "../../../host/render";
import { type HostPart } from "../../../host/spec";

const PROGRAM = `${BASE}/watchdog.py`;
/** The folder belongs to the daemon's user, who writes the record of restarts there. */
const FOLDER = `${BASE}/watchdog`;

export interface WatchdogLimits {
  readonly seconds: number;
  /** The limit for a daemon that has not answered since its start. */
  readonly startSeconds: number;
}

export const watchdogProgram = onePythonFile("The daemon's watchdog", "watchdog.watchdog");

/**
 * Starts the watchdog and execs the daemon. The subshell keeps the watchdog out of the daemon's children, and `env -i`
 * keeps the daemon's secrets from it. A release still starts after the program was removed.
 */
export function starterScript(python: string): string {
  const watchdog = `/usr/bin/env -i ${python} -ISB "$0" "$1" "$2" "$3" $$`;
  return `[ -r "$0" ] && (${watchdog} &); shift 3; exec "$@"`;
}

export function watchdogPart(host: DeployHostPlan, limits: WatchdogLimits): HostPart {
  // The limits are in a file, so that changing them restarts no daemon.
  const text = `${JSON.stringify(limits)}\n`;
  const settings = { path: `${FOLDER}/settings.json`, text, digest: sha256(text) };
  const target = [reachableFromItself(host.listen), String(host.port)];
  return {
    ...EMPTY_PART,
    files: [
      {
        path: PROGRAM,
        staged: true,
        digest: sha256(watchdogProgram()),
        mode: "0644",
        owner: "root",
      },
      { ...settings, mode: "0644", owner: host.connection.user },
    ],
    starter: ["/bin/sh", "-c", starterScript(VENV_PYTHON), PROGRAM, FOLDER, ...target],
  };
}
