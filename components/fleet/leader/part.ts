/**
 * Builds what leadership adds to a host: the leader's name, and the starter, a program in front of the leader's daemon
 * that checks whether it has been replaced. Pure.
 * Example: hub-1 leads, so its daemon's command begins with the starter. If hub-2 takes over while hub-1 is cut off,
 * the starter later runs that same release as a follower.
 * Rules: components/fleet/leader/README.md
 */

import { type DeployHostPlan } from "../../../hosts/plan/types";
import { sha256 } from "../../host/digest";
import { type Facts } from "../../host/facts";
import { NODES } from "../../host/forwarderNames";
import { EMPTY_PART } from "../../host/hostPart";
import { BASE, VENV_PYTHON } from "../../host/names";
import { onePythonFile } from "../../host/onePythonFile";
import { type HostPart, type ManagedFile } from "../../host/spec";
import { type LeaderState } from "../state/leader";

const STARTER = `${BASE}/paths/leader-start.py`;
export const FORWARDER_STATE = `${BASE}/paths/state`;
/**
 * This file on the leader tells `fleet status` which former leaders cannot step down by themselves, one name a line.
 */
export const FORMER_LEADERS = `${BASE}/former-leaders`;

/** Returns the text of the program that starts the leader's daemon. */
export const starterProgram = onePythonFile(
  "The start of the leader's daemon",
  "forwarder.leader.leader_start",
);

/**
 * Returns a host's part. payload/agent/release/leadership.py knows what it adds to a release.
 * @param hasInventoryCopy whether the stack manages the daemon's copy of the inventory
 * @param isSpared the host gets its training files without the daemon's help
 */
export function leaderPart(
  host: DeployHostPlan,
  state: LeaderState,
  hasInventoryCopy: boolean,
  isSpared = false,
): HostPart {
  const { node } = state;
  const copy = hasInventoryCopy ? `${host.aiServicePath}/config/distributed_hosts.yaml` : "";
  return {
    ...EMPTY_PART,
    // The starter is on every host, because a former leader needs it until its release has changed.
    files: [...(host.forwarded ? [starterFile()] : []), ...formerLeadersFile(host, state)],
    // The daemon reads `preferred_leader` once, and fetches training data from that host. So a move restarts it.
    environment: hasInventoryCopy && !isSpared && node !== null ? { P2P_FLEET_LEADER: node } : {},
    ...(host.coordinator && host.forwarded ? { starter: starterCommand(host.name, copy) } : {}),
  };
}

/**
 * Returns the command in front of the daemon's. It still starts a release after the starter was removed with the paths.
 */
function starterCommand(node: string, copy: string): string[] {
  const script = `[ -r "$0" ] && exec ${VENV_PYTHON} -IB "$0" "$@"; shift 4; exec "$@"`;
  return ["/bin/sh", "-c", script, STARTER, node, NODES, FORWARDER_STATE, copy];
}

/** Returns a daemon's command as it would be on a follower. */
export function withoutStarter(argv: string[]): string[] {
  const model = starterCommand("", "");
  const start = argv.indexOf(STARTER) - model.indexOf(STARTER);
  return start < 0 ? argv : argv.toSpliced(start, model.length);
}

/** Returns whether a host's present release leads with a forwarder. */
export function hasStarter(facts: Facts | undefined): boolean {
  return facts?.installed?.daemon.argv.includes(STARTER) ?? false;
}

function starterFile(): ManagedFile {
  const digest = sha256(starterProgram());
  return { path: STARTER, staged: true, digest, mode: "0644", owner: "root" };
}

function formerLeadersFile(host: DeployHostPlan, { movedFrom }: LeaderState): ManagedFile[] {
  const text = movedFrom
    .filter(({ stepsDown }) => !stepsDown || !host.forwarded)
    .map((former) => `${former.host}\n`)
    .join("");
  if (!host.coordinator || text === "") return [];
  return [{ path: FORMER_LEADERS, text, digest: sha256(text), mode: "0644", owner: "root" }];
}

/** Returns the names in a host's FORMER_LEADERS, if the probe has asked for its text. */
export function formerLeadersOn(facts: Facts | undefined): string[] {
  return (facts?.files[FORMER_LEADERS]?.text ?? "").split("\n").filter((name) => name !== "");
}
