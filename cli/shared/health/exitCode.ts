/** Decides the exit code of `fleet status`, which also colours its verdict. Pure. */

import { isBroken } from "../../../components/fleet/voters/leadership";
import { type FleetStatus } from "./fleetStatus";

export function exitCodeOf(status: FleetStatus, isStrict = false): number {
  const { hosts, voters, leader, tunnels, problems = [], refused = [] } = status;
  if (voters.alive < voters.quorum) return 3;
  if (leader && isBroken(leader)) return 1;
  if (status.lostContact?.isLeaderCutOff) return 1;
  if (tunnels && tunnels.open.length > 0) return 1;
  if (refused.length > 0) return 1;
  if (isStrict && problems.length > 0) return 1;
  return hosts.every(({ state }) => state === "HEALTHY") ? 0 : 1;
}
