/** Probes hosts for a command. Like `up`, it asks about the supervisor that a host really has. */

import { factsOf } from "../../../components/fleet/conditions/commandDecision";
import { type Connector } from "../../../components/host/connector";
import { type ProbeOptions, type ProbeResult } from "../../../components/host/probe/types";
import { managerOf } from "../../../components/host/render";
import { type FactsRequest } from "../../../components/host/spec";
import { sshConnector } from "../../../components/host/sshConnector";
import { type DeployHostPlan } from "../../../hosts/plan/types";

export interface ProbedHosts {
  readonly probes: ReadonlyMap<string, ProbeResult>;
  /** Hosts whose real supervisor is not the one that the plan guessed. They were probed twice. */
  readonly corrected: readonly DeployHostPlan[];
}

/** Probes the hosts, and calls `onResult` once for each, with its final result. */
export async function probeHosts(
  hosts: readonly DeployHostPlan[],
  requestOf: (host: DeployHostPlan) => FactsRequest,
  options: ProbeOptions,
  connector: Pick<Connector, "probe"> = sshConnector(),
): Promise<ProbedHosts> {
  const targetOf = (host: DeployHostPlan) => ({
    name: host.name,
    connection: host.connection,
    request: requestOf(host),
  });
  const byName = new Map(hosts.map((host) => [host.name, host]));
  const corrected: DeployHostPlan[] = [];
  const onResult = (name: string, result: ProbeResult): void => {
    const other = withRealSupervisor(byName.get(name) as DeployHostPlan, result);
    if (other) corrected.push(other);
    else options.onResult?.(name, result);
  };
  const first = await connector.probe(hosts.map(targetOf), { ...options, onResult });
  if (corrected.length === 0) return { probes: first, corrected };
  const second = await connector.probe(corrected.map(targetOf), options);
  return { probes: new Map([...first, ...second]), corrected };
}

/** Returns the host's plan with the supervisor that the probe found, or undefined if the plan's guess was right. */
function withRealSupervisor(host: DeployHostPlan, probe: ProbeResult): DeployHostPlan | undefined {
  const init = factsOf(probe)?.init;
  const supervisor = managerOf(host, { init, inventory: null, clusterToken: null });
  return supervisor === host.supervisor ? undefined : { ...host, supervisor };
}
