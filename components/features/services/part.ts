/** Which services a host runs, and which of their ports its firewall covers. Pure. */

import { type DeployHostPlan } from "../../../hosts/plan/types";
import { FORWARDER_STATE } from "../../fleet/leader/part";
import {
  type Services,
  type ServiceSettings,
  runsOn,
} from "../../fleet/settings/features/services";
import { NODES } from "../../host/forwarderNames";
import { EMPTY_PART } from "../../host/hostPart";
import { withDaemonPython } from "../../host/names";
import { isLoop } from "../../host/notes/loop";
import { type HostPart, type TeamService } from "../../host/spec";
import { UNCHECKED_PORTS } from "../../ringrift/loop";

/** @param isFenced `p2p:failover.fence` */
export function servicesPart(services: Services, host: DeployHostPlan, isFenced = false): HostPart {
  const all = Object.entries(services).sort(([a], [b]) => (a < b ? -1 : 1));
  // The firewall changes before a move, while the old leader still runs its services.
  const mayRun = (one: ServiceSettings) =>
    runsOn(one, host) || (one.hosts === "leader" && host.voter);
  return {
    ...EMPTY_PART,
    teamServices: all
      .filter(([, one]) => runsOn(one, host))
      .map(([name, one]) => onHost(name, one, host, isFenced)),
    ports: all
      .flatMap(([, one]) => (mayRun(one) ? one.ports : []))
      .filter((port) => port !== host.connection.port),
  };
}

function onHost(
  name: string,
  service: ServiceSettings,
  host: DeployHostPlan,
  isFenced: boolean,
): TeamService {
  const { command, env, hosts, memory, startSeconds } = service;
  const argv = withDaemonPython(command);
  const leader = host.forwarded ? [host.name, NODES, FORWARDER_STATE] : [];
  // Nothing reads `fence`. It restarts the runner, which may be from a version that knows no fence.
  const ofLeader = { leader, ...(isFenced && { fence: true }) };
  // Nothing reads `portGuard` either. It restarts a training loop that has started without that guard.
  const mayBeLoop = isLoop(argv) || service.ports.some((port) => UNCHECKED_PORTS.includes(port));
  const program = {
    argv,
    environment: env,
    ...(hosts === "leader" && ofLeader),
    ...(mayBeLoop && { portGuard: true }),
  };
  return { name, program, memory, startSeconds };
}
