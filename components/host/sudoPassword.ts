/** Finds the Macs on which sudo needs a password. Runs send nothing to those. */

import { type Connection, type FleetPlan } from "../../hosts/plan/types";
import { type Connector } from "./connector";
import { type ProbeResult } from "./probe/types";
import { throughSh } from "./remoteText";
import { SUDO } from "./shell";

/** A script ends with this code if sudo refuses. */
export const SUDO_REFUSED = 77;
export const AS_ROOT = ["set --", `[ "$(id -u)" = 0 ] || set -- ${SUDO}`];
const SUDO_CHECK_MS = 10_000;

type Runner = Pick<Connector, "run">;

/** Returns whether the login works, but gets no root without a password. */
export async function needsPassword(connector: Runner, connection: Connection): Promise<boolean> {
  const command = throughSh([...AS_ROOT, `"$@" true || exit ${SUDO_REFUSED}`]);
  const result = await connector.run(connection, { command, stdin: "", deadline: SUDO_CHECK_MS });
  return result.ok && result.code === SUDO_REFUSED;
}

/** Returns the plan in which each Mac that needs a password is self-managed, so that its peers report on it. */
export async function withLockedMacs(plan: FleetPlan, connector: Runner): Promise<FleetPlan> {
  const locked = await Promise.all(
    [...plan.hosts.values()].map(async (host) =>
      host.action === "deploy" &&
      host.byInstaller &&
      (await needsPassword(connector, host.connection))
        ? [host.name]
        : [],
    ),
  );
  return withSelfManaged(plan, locked.flat());
}

/** Does the same for a command that has probed the hosts already. */
export function withProbedLockedMacs(
  plan: FleetPlan,
  probes: ReadonlyMap<string, ProbeResult>,
): FleetPlan {
  const locked = [...probes].flatMap(([name, probe]) =>
    probe.class === "degraded" && probe.facts?.python && !probe.facts.elevated ? [name] : [],
  );
  return withSelfManaged(plan, locked);
}

function withSelfManaged(plan: FleetPlan, names: readonly string[]): FleetPlan {
  const hosts = new Map(plan.hosts);
  for (const host of names.map((name) => hosts.get(name)))
    if (host?.action === "deploy" && host.byInstaller)
      hosts.set(host.name, { ...host, selfManaged: true });
  return names.length === 0 ? plan : { ...plan, hosts };
}
