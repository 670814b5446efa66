/** Says what a person approves with a host's first installation: its services, firewall and system packages. Pure. */

import { sourcesIn } from "../../../hosts/plan/firewall";
import { type DeployHostPlan, type FleetPlan } from "../../../hosts/plan/types";
import { shownLine } from "../../../hosts/secrets";
import { withDaemonPython } from "../../host/names";
import { shownName } from "../../host/serviceNames";
import { type PreparePresent, type Release } from "../../host/spec";
import { type Change } from "../common/planTypes";
import { runsOn, type Services } from "../settings/features/services";

/** Explains the services whose names say nothing to a newcomer. */
const EXPLAINED: Readonly<Record<string, string>> = {
  entry: "entry (cloudflared for the voters' shared name)",
  forwarder: "forwarder (proxy between the daemons)",
  copier: "copier (copies files between hosts)",
};

/**
 * Returns the changes without the fleet's own addresses, so that hosts which are alike share them.
 * @param release is undefined if the daemon has to wait for a later run
 * @param mayFilter says whether the host lets us set firewall rules, if a probe has found that out
 */
export function installationChanges(
  prepare: PreparePresent,
  release: Release | undefined,
  plan: FleetPlan,
  mayFilter?: boolean,
): Change[] {
  const manager = prepare.manager === "own" ? "our own supervisord" : prepare.manager;
  const support = prepare.services.map(({ name }) => EXPLAINED[name] ?? name);
  const services = release ? ["the daemon", ...support] : support;
  return [
    { text: `services under ${manager}: ${services.join(", ") || "none yet"}` },
    ...(release?.services ?? []).map(({ name, program }) => serviceChange(name, program.argv)),
    ...firewallLines(prepare, plan, mayFilter).map((text) => ({ text })),
    ...(prepare.manager === "launchd" ? [] : [{ text: packagesLine(prepare) }]),
  ];
}

/** Returns what will run on a self-managed node, such as a Mac whose sudo needs a password. A run has no spec for it. */
export function folderChanges(host: DeployHostPlan, services: Services): Change[] {
  const ofTeam = Object.entries(services).filter(([, service]) => runsOn(service, host));
  return [
    { text: "services of its folder: the daemon, and our support services" },
    ...ofTeam.map(([name, { command }]) => serviceChange(name, withDaemonPython(command))),
  ];
}

function serviceChange(name: string, argv: readonly string[]): Change {
  return { name: `service ${shownName(name)}`, text: shownLine(argv.join(" ")) };
}

function firewallLines(prepare: PreparePresent, plan: FleetPlan, mayFilter?: boolean): string[] {
  if (prepare.firewall === null) return ["firewall: no rules of ours, so no port closes"];
  if (mayFilter === false) return ["firewall: this container cannot set rules, so no port closes"];
  const { ports, openPort, ipv4, ipv6, reserved = [] } = prepare.firewall;
  const ofFleet = new Set([...sourcesIn(plan).values()].flat());
  const when = mayFilter === undefined && prepare.python.container ? ", if allowed there," : "";
  const closes = (closed: readonly number[], addresses: readonly string[]): string => {
    const named = new Set(addresses.map((one) => (ofFleet.has(one) ? "hosts of the fleet" : one)));
    const admitted = ["the host itself", "the tailnet", ...[...named].sort()].join(", ");
    return `firewall${when} closes ${closed.length === 1 ? "port" : "ports"} ${closed.join(", ")} to everybody except ${admitted}`;
  };
  const guarded = ports.filter((port) => port !== openPort);
  return [
    closes(guarded, [...ipv4, ...ipv6]),
    ...reserved.map((one) => closes([one.port], [...one.ipv4, ...one.ipv6])),
    ...(openPort ? [`firewall opens to any address: tcp:${openPort}`] : []),
  ];
}

/** Names the packages that the agent may ask for with `packages.install`, and the Python that it runs on. */
function packagesLine({ source, firewall, transfers }: PreparePresent): string {
  const optional = [source && "git", firewall && "nftables", transfers && "rsync"].filter(Boolean);
  const names = ["python3", "python3-pip", "python3-venv", ...optional];
  return `system packages, where missing: ${names.join(", ")}`;
}
