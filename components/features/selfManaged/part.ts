/** What a self-managed node gets besides the parts of all hosts, and what is assumed about its machine. Pure. */

import { type DeployHostPlan } from "../../../hosts/plan/types";
import { sha256 } from "../../host/digest";
import { EMPTY_PART, joinParts } from "../../host/hostPart";
import { FOREIGN_TAILSCALED, type Machine } from "../../host/machine";
import { BASE, LOG_DIR } from "../../host/names";
import { readSource } from "../../host/sources";
import { type HostPart } from "../../host/spec";

/** Fails unless the loopback has the address in its argument. The job keeps running if ifconfig fails. */
const HAS_ADDRESS = `import socket, sys
try: socket.socket().bind((sys.argv[1], 0))
except OSError: sys.exit("ifconfig has not added the alias %s to lo0, so the daemon reaches no peer" % sys.argv[1])`;

/**
 * Returns what a Mac needs besides. launchd rotates no logs, macOS has only 127.0.0.1 on its loopback, and the daemon's
 * PATH has no Homebrew, whose rsync it needs.
 * @param adminPort the forwarder's; undefined without forwarders
 */
export function macPart(host: DeployHostPlan, adminPort: number | undefined): HostPart {
  const upkeep = scriptJob("upkeep", BASE, [LOG_DIR, `${BASE}/switch`]);
  if (adminPort === undefined) return upkeep;
  const ready = { argv: ["python3", "-ISc", HAS_ADDRESS, host.loopback] };
  const args = [host.loopback, String(adminPort)];
  const loopback = scriptJob("loopback", `${BASE}/paths`, args, ready);
  return joinParts([{ ...loopback, path: [`${BASE}/bin`] }, upkeep]);
}

/** Returns a job in which root runs the script of this name from payload/install/. */
function scriptJob(
  name: string,
  folder: string,
  args: readonly string[],
  ready: HostPart["services"][number]["ready"] = null,
): HostPart {
  const [path, text] = [`${folder}/${name}.sh`, readSource(`payload/install/${name}.sh`)];
  return {
    ...EMPTY_PART,
    files: [{ path, text, digest: sha256(text), mode: "0644", owner: "root" }],
    services: [
      {
        name,
        argv: ["/bin/sh", path, ...args],
        environment: {},
        user: "root",
        tools: [],
        files: [path],
        secrets: {},
        ready,
        readySeconds: 30,
        cutsOff: false,
      },
    ],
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
