import { run } from "../fleet/run";
import { insideHost, type LabHandle, leaderOf } from "./boot";
import { faultsOf } from "./faultJournal";
import { type FaultName } from "./faults";
import { hostListens } from "./leader";
import { isAlive, type Machine, type MachineKind } from "./machine";

/** Exit code of curl when the connection is refused. */
const CURL_REFUSED = 7;

/** Status of a host seen from the lab; works without network and SSH. */
export interface HostStatus {
  readonly name: string;
  readonly kind: MachineKind;
  readonly address: string;
  readonly user: string;
  readonly state: "dead" | "off" | "running";
  /** Whether something listens on port 22. */
  readonly sshd: boolean;
  /**
   * Response on the daemon's port. `none`: no listener. `silent`: no response within 3 s. `foreign`: another program.
   */
  readonly daemon: "foreign" | "healthy" | "none" | "silent" | "unhealthy";
  /** The node ID in the daemon's response. */
  readonly node: string | null;
  readonly faults: readonly FaultName[];
}

/** Reads the response to GET /health. */
export function readHealth(body: string): Pick<HostStatus, "daemon" | "node"> {
  let answer: unknown;
  try {
    answer = JSON.parse(body);
  } catch {
    return { daemon: "foreign", node: null };
  }
  if (typeof answer !== "object" || answer === null || !("healthy" in answer)) {
    return { daemon: "foreign", node: null };
  }
  const node = "node_id" in answer && typeof answer.node_id === "string" ? answer.node_id : null;
  return { daemon: answer.healthy === true ? "healthy" : "unhealthy", node };
}

async function daemonOf(
  lab: LabHandle,
  machine: Machine,
  leader: number,
): Promise<Pick<HostStatus, "daemon" | "node">> {
  if (!hostListens(lab.init, leader, machine.port)) return { daemon: "none", node: null };
  const url = `http://127.0.0.1:${machine.port}/health`;
  const argv = ["curl", "--silent", "--max-time", "3", url];
  const { code, stdout } = await run(insideHost(lab, machine.name, argv), { timeout: 5_000 });
  // A path forwarder listens on the same port, at other addresses.
  if (code === CURL_REFUSED) return { daemon: "none", node: null };
  return code === 0 ? readHealth(stdout) : { daemon: "silent", node: null };
}

/** Status of one host. Never throws, and takes 5 s at most. */
export async function hostStatus(lab: LabHandle, machine: Machine): Promise<HostStatus> {
  const { name, kind, address, user } = machine;
  const base = { name, kind, address, user, faults: faultsOf(lab, name) };
  const leader = leaderOf(lab, name);
  if (leader === null) {
    const state = isAlive(machine) ? "off" : "dead";
    return { ...base, state, sshd: false, daemon: "none", node: null };
  }
  const daemon = await daemonOf(lab, machine, leader).catch(() => ({
    daemon: "silent" as const,
    node: null,
  }));
  return { ...base, state: "running", sshd: hostListens(lab.init, leader, 22), ...daemon };
}
