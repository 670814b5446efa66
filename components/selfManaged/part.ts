/** What a self-managed node gets besides the parts of all hosts, and what is assumed about its machine. Pure. */

import { type DeployHostPlan } from "../../hosts/plan/types";
import { sha256 } from "../host/digest";
import { EMPTY_PART } from "../host/hostPart";
import { FOREIGN_TAILSCALED, type Machine } from "../host/machine";
import { BASE } from "../host/names";
import { readSource } from "../host/sources";
import { type HostPart } from "../host/spec";

const LOOPBACK_SCRIPT = `${BASE}/paths/loopback.sh`;

/**
 * Returns what a Mac needs besides: macOS has only 127.0.0.1 on its loopback, and the daemon's PATH has no Homebrew,
 * whose rsync it needs.
 */
export function macPart(host: DeployHostPlan, adminPort: number): HostPart {
  const text = readSource("payload/install/loopback.sh");
  return {
    ...EMPTY_PART,
    files: [{ path: LOOPBACK_SCRIPT, text, digest: sha256(text), mode: "0644", owner: "root" }],
    services: [
      {
        name: "loopback",
        argv: ["/bin/sh", LOOPBACK_SCRIPT, host.loopback, String(adminPort)],
        environment: {},
        user: "root",
        tools: [],
        files: [LOOPBACK_SCRIPT],
        secrets: {},
        ready: null,
        readySeconds: 10,
        cutsOff: false,
      },
    ],
    path: [`${BASE}/bin`],
  };
}

/**
 * Returns what is assumed about a self-managed machine. One that was managed before keeps what the last probe found, so
 * that its services stay as they are. Otherwise the inventory decides, and a tailscaled is the team's own.
 * @param hasDevice a run has joined it to the tailnet
 */
export function assumedMachine(
  host: DeployHostPlan,
  last: Machine | undefined,
  hasDevice: boolean,
): Machine {
  if (last && host.supervisor !== "launchd")
    return hasDevice ? last : { ...last, tailnet: FOREIGN_TAILSCALED };
  return {
    init: host.supervisor === "own" ? "none" : host.supervisor,
    tun: host.networking === "tun",
    tailnetFolder: null,
    tailnet: FOREIGN_TAILSCALED,
  };
}
